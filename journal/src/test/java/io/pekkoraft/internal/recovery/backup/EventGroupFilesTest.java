package io.pekkoraft.internal.recovery.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.backup.EventGroupFiles.CheckedFile;
import io.pekkoraft.internal.recovery.backup.EventGroupFiles.LaterBatches;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.replica.StoredReplica;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EventGroupFilesTest {

  private static final BatchPosition CHECKPOINT = new BatchPosition(7, 0, 0);
  private static final List<Mutations> RETAINED =
      IntStream.range(0, 5)
          .mapToObj(it -> Mutations.builder().delete(new byte[] {(byte) it}).build())
          .toList();

  /** Reads pages of two batches. */
  private static LaterBatches batchesUpTo(BatchPosition cut) {
    return new LaterBatches(
        CHECKPOINT,
        cut,
        after -> {
          var page = RETAINED.stream().skip(after.batch()).limit(2).toList();
          return completedFuture(new RetainedBatches.Page(page, after.after(page).digest()));
        });
  }

  private static Bytes encoded(int from, int to) {
    return SavedEventGroups.encodeBatches(RETAINED.subList(from, to));
  }

  @Test
  @DisplayName("a backup has the batches from its checkpoint to the cut, and none after the cut")
  void upToCut() {
    var batches = batchesUpTo(CHECKPOINT.after(RETAINED.subList(0, 3)));

    assertThat(batches.next().join()).isEqualTo(encoded(0, 2));
    assertThat(batches.next().join()).isEqualTo(encoded(2, 3));
    assertThat(batches.next().join()).isEqualTo(Bytes.EMPTY);
  }

  @Test
  @DisplayName(
      "a backup fails if its checkpoint has another history than the cut, or lacks a batch")
  void otherHistory() {
    for (var cut : List.of(new BatchPosition(7, 2, 1234), new BatchPosition(7, 6, 0))) {
      var batches = batchesUpTo(cut);

      assertThatThrownBy(
              () -> {
                while (batches.next().join().size() > 0) {}
              })
          .hasMessageContaining("are not available up to batch " + cut.batch());
    }
  }

  @Test
  @DisplayName("a checkpoint from before the first batch, which has no group id, leads to the cut")
  void emptyGroup() {
    var page = new RetainedBatches.Page(RETAINED, CHECKPOINT.after(RETAINED).digest());
    var batches =
        new LaterBatches(
            new BatchPosition(GroupId.NONE.value(), 0, 0),
            CHECKPOINT.after(RETAINED),
            after -> completedFuture(page));

    assertThat(batches.next().join()).isEqualTo(encoded(0, 5));
    assertThat(batches.next().join()).isEqualTo(Bytes.EMPTY);
  }

  @Test
  @DisplayName("a file with a flipped bit has no end, and fails after its holder has been told")
  void flippedBit() {
    var chunks = List.of(Bytes.wrap(new byte[] {1, 3}), Bytes.EMPTY).iterator();
    var report = new CompletableFuture<Void>();
    var file =
        new CheckedFile(
            StoredFile.of("1.sst", new byte[] {1, 2}),
            () -> completedFuture(chunks.next()),
            () -> report);
    file.next().join();

    var end = file.next();
    assertThat(end).isNotDone();
    report.complete(null);
    assertThatThrownBy(end::join).hasMessageContaining("1.sst does not match its checksum");
  }

  @Test
  @DisplayName("the manifest says when the scrub last compared the source with the other replicas")
  void lastScrub() {
    var scrubbed = Optional.of(Instant.parse("2026-01-01T00:00:00Z"));
    var fence = new Fence(1, 0, 0, List.of());
    var source = new StoredReplica(GroupId.of(7), fence, false, Optional.empty(), scrubbed);
    var files = List.of(new StoredFile("CURRENT", 16, 7));
    var checkpoint =
        new Checkpoint("events-0", PeerId.of("s1"), 1, Checkpoint.Purpose.BACKUP, source, files);
    var groups = List.of(SavedEventGroups.describe(checkpoint, CHECKPOINT));
    var format = FormatVersions.SUPPORTED.newest();
    var time = "2026-01-02T00:00:00Z";

    var json =
        AdminJson.write(
            new BackupManifest(
                format,
                "",
                time,
                groups,
                0,
                false,
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                Optional.empty()));

    assertThat(BackupManifest.parse(json).checkpoints().get(0).lastScrub()).isEqualTo(scrubbed);
  }
}
