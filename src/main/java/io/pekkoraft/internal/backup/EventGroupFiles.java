package io.pekkoraft.internal.backup;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.SystemClock;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The event groups of a backup: the pages of their views at a {@link ConsistentCut}. */
record EventGroupFiles(ConsistentCut cut) implements AutoCloseable {

  private static final BackupManifest.CheckpointFile PAGES =
      new BackupManifest.CheckpointFile("pages.sst", 0);

  static CompletableFuture<EventGroupFiles> attempt(EventGroups data, SystemClock clock) {
    return ConsistentCut.leaders(data, clock)
        .thenCompose(leaders -> ConsistentCut.attempt(data, leaders, clock))
        .thenApply(EventGroupFiles::new);
  }

  List<BackupManifest.EventGroup> groups() {
    return cut.positions().stream()
        .map(
            it ->
                new BackupManifest.EventGroup(
                    it, List.of(PAGES), Optional.empty(), Optional.empty()))
        .toList();
  }

  void addTo(PendingFiles files) {
    for (var index = 0; index < cut.positions().size(); index++) {
      var group = index;
      files.addLocal(BackupManifest.batchesOf(group), offset -> Bytes.EMPTY);
      files.addLocal(
          BackupManifest.fileOf(group, PAGES),
          offset -> cut.view(group).nextPage().map(EventGroupFiles::encode).orElse(Bytes.EMPTY));
    }
  }

  static Bytes encode(CompressedPage page) {
    var content = page.bytes();
    var buffer =
        java.nio.ByteBuffer.allocate(Integer.BYTES + content.size()).putInt(content.size());
    content.copyTo(buffer);
    return Bytes.wrap(buffer.array());
  }

  @Override
  public void close() {
    cut.close();
  }
}
