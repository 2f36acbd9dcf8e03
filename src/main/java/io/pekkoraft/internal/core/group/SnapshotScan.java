package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Verifies the checksums of a list of snapshot files for the scrub, which is the background check
 * of stored data for corruption. Each call of {@link #readNext} reads one chunk, so that the scrub
 * can pause in between. If a file exists but is corrupt or unreadable, the scan records the error,
 * runs the file's {@code onDamage} callback and continues with the next file.
 */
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
      // Report corruption only if the file still exists. A missing file is no error, because a
      // newer snapshot may have replaced it.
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
