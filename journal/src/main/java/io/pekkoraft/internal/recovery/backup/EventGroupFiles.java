package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import io.pekkoraft.internal.store.transfer.CheckpointService.RemoteCheckpoint;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The part of a backup that contains the event store's data, which is read from the nodes of the
 * event groups' leaders. An event group is a Raft group that stores a share of the entities. For
 * each event group, the backup contains a database checkpoint (a point-in-time copy of one
 * replica's RocksDB files) and the batches of writes from that checkpoint up to a {@link
 * ConsistentCut}, an instant that is common to all groups.
 *
 * <p>Finding a consistent cut briefly pauses the writes of all groups. Taking a checkpoint is too
 * slow to do during that pause, because it flushes the replica's database and hard-links its table
 * files. The checkpoints are therefore taken first, say at batches 890 and 447 of two groups, and
 * the consistent cut then finds batches 900 and 450. A replica retains the batches that follow a
 * checkpoint, so the backup adds those 10 and 3 batches, and a restore applies them.
 *
 * <p>No method blocks. An instance supports a single reader.
 */
final class EventGroupFiles implements BackupContributor.Part {

  private static final int PAGE_BYTES = 512 << 10;

  private final List<RemoteCheckpoint> checkpoints;
  private final List<BatchPosition> cut;
  private final SystemClock clock;

  /**
   * The monotonic time at which the leases on the checkpoints were last renewed. A node deletes its
   * checkpoint if the lease is not renewed regularly.
   */
  private long renewedNanos;

  private EventGroupFiles(
      List<RemoteCheckpoint> checkpoints, List<BatchPosition> cut, SystemClock clock) {
    this.checkpoints = checkpoints;
    this.cut = cut;
    this.clock = clock;
    renew();
  }

  /**
   * Makes one attempt to take a checkpoint of each event group and to find a consistent cut. A
   * failed attempt ends with an {@link IllegalStateException} that gives the reason.
   */
  static CompletableFuture<EventGroupFiles> attempt(EventGroups data, SystemClock clock) {
    return ConsistentCut.leaders(data, clock).thenCompose(leaders -> attempt(data, leaders, clock));
  }

  private static CompletableFuture<EventGroupFiles> attempt(
      EventGroups data, List<PeerId> leaders, SystemClock clock) {
    var opening =
        IntStream.range(0, leaders.size())
            .mapToObj(group -> {
              var leader = leaders.get(group);
              return data.checkpoints().open(group, leader, data.placement().nodeOf(leader));
            })
            .toList();
    return ConsistentCut.forAll(leaders.size(), opening::get, "gives no checkpoint")
        .thenCompose(checkpoints ->
            ConsistentCut.attempt(data, leaders, clock)
                .thenApply(cut -> new EventGroupFiles(checkpoints, cut, clock)))
        .whenComplete((files, failure) -> {
          if (failure != null) {
            opening.forEach(checkpoint -> checkpoint.thenAccept(RemoteCheckpoint::close));
          }
        });
  }

  @Override
  public List<BackupManifest.EventGroup> groups() {
    return IntStream.range(0, cut.size())
        .mapToObj(it -> SavedEventGroups.describe(checkpoints.get(it).manifest(), cut.get(it)))
        .toList();
  }

  @Override
  public void addTo(PendingFiles files) {
    for (var group = 0; group < cut.size(); group++) {
      var checkpoint = checkpoints.get(group);
      var batches =
          new LaterBatches(
              checkpoint.manifest().position(),
              cut.get(group),
              after -> checkpoint.batchesAfter(after, PAGE_BYTES));
      files.add(BackupManifest.batchesOf(group), reading(group, batches::next));
      for (var file : checkpoint.manifest().files()) {
        var chunks = checkpoint.reader(file.name());
        var reader =
            new CheckedFile(file, chunks::next, () -> checkpoint.reportMismatch(file.name()));
        files.add(BackupManifest.fileOf(group, file.name()), reading(group, reader::next));
      }
    }
  }

  /**
   * Wraps the reader of a file, so that its errors name the group, and so that reading periodically
   * renews the leases on all checkpoints. Without the renewal, the checkpoints of the groups that
   * are read later could be deleted before their turn.
   */
  private Supplier<CompletableFuture<Bytes>> reading(
      int group, Supplier<CompletableFuture<Bytes>> next) {
    return () -> {
      if (clock.nanoTime() - renewedNanos > CheckpointService.LEASE.toNanos() / 6) {
        renew();
      }
      return next.get()
          .exceptionally(failure -> {
            throw ConsistentCut.failureOf(group, "can't be read", failure);
          });
    };
  }

  private void renew() {
    renewedNanos = clock.nanoTime();
    checkpoints.forEach(RemoteCheckpoint::renew);
  }

  @Override
  public void close() {
    checkpoints.forEach(RemoteCheckpoint::close);
  }

  /** Reads the batches of one event group between its checkpoint and the consistent cut. */
  static final class LaterBatches {

    private final BatchPosition end;
    private final Function<BatchPosition, CompletableFuture<RetainedBatches.Page>> pageAfter;
    private BatchPosition position;

    LaterBatches(
        BatchPosition checkpoint,
        BatchPosition end,
        Function<BatchPosition, CompletableFuture<RetainedBatches.Page>> pageAfter) {
      this.position = checkpoint.orStartOf(end.group());
      this.end = end;
      this.pageAfter = pageAfter;
    }

    CompletableFuture<Bytes> next() {
      return position.equals(end)
          ? CompletableFuture.completedFuture(Bytes.EMPTY)
          : pageAfter.apply(position).thenApply(page -> take(page.batches()));
    }

    private Bytes take(List<Mutations> page) {
      var batches = page.stream().limit(Math.max(0, end.batch() - position.batch())).toList();
      if (batches.isEmpty()) {
        throw new IllegalStateException(
            "the writes after the group's checkpoint are not available up to batch " + end.batch());
      }
      position = position.after(batches);
      return SavedEventGroups.encodeBatches(batches);
    }
  }

  /**
   * Reads a file of a checkpoint, and verifies it against the checksum that was recorded when the
   * file was written. Without this check, a file that has become corrupt on the replica's disk
   * could be stored in the backup unnoticed.
   */
  static final class CheckedFile {

    private final StoredFile file;
    private final Supplier<CompletableFuture<Bytes>> chunks;
    private final Supplier<CompletableFuture<?>> reportMismatch;
    private final Checksum checksum = new Checksum();

    CheckedFile(
        StoredFile file,
        Supplier<CompletableFuture<Bytes>> chunks,
        Supplier<CompletableFuture<?>> reportMismatch) {
      this.file = file;
      this.chunks = chunks;
      this.reportMismatch = reportMismatch;
    }

    CompletableFuture<Bytes> next() {
      return chunks.get().thenCompose(this::checked);
    }

    private CompletableFuture<Bytes> checked(Bytes chunk) {
      checksum.add(chunk.array(), chunk.offset(), chunk.size());
      if (chunk.size() > 0 || checksum.value() == file.checksum()) {
        return CompletableFuture.completedFuture(chunk);
      }
      // Report the mismatch to the node that holds the checkpoint. If the file is corrupt there,
      // that node deletes the checkpoint. The node also stops using a damaged replica, so that the
      // next attempt reads from another replica.
      return reportMismatch
          .get()
          .handle((done, failure) -> {
            throw new IllegalStateException(file.name() + " does not match its checksum");
          });
    }
  }
}
