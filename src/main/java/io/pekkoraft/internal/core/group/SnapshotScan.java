package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Verifies the checksums of snapshot files. */
final class SnapshotScan implements FileScan {
  private static final int READ_BYTES = 256 * 1024;

  private final Deque<File> unread;
  private long offset;
  private Optional<String> damage = Optional.empty();

  record File(SnapshotDirectory.Item item, Runnable onDamage) {}

  SnapshotScan(List<File> files) {
    this.unread = new ArrayDeque<>(files);
  }

  @Override
  public boolean hasEnded() {
    return unread.isEmpty();
  }

  @Override
  public int readNext() {
    var item = unread.element().item();
    var size = 0;
    try (var file = SnapshotDirectory.open(item.file().getParent(), item.id().orElseThrow())) {
      size = file.read(offset, READ_BYTES).size();
      offset += READ_BYTES;
    } catch (SnapshotException e) {
      offset = item.bytes();
      // A newer snapshot may have replaced the file.
      if (Files.exists(item.file())) {
        damage = Optional.of(e.getMessage());
        unread.element().onDamage().run();
      }
    }
    if (offset >= item.bytes()) {
      unread.remove();
      offset = 0;
    }
    return size;
  }

  @Override
  public Optional<String> damage() {
    return damage;
  }
}
