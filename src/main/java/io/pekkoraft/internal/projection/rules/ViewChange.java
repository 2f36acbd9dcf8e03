package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.LargeChange;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Blob;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.internal.store.schema.MissingData;
import io.pekkoraft.internal.store.schema.MutationBuilder.FollowUp;
import io.pekkoraft.internal.store.schema.OverlayHandle;
import io.pekkoraft.internal.store.schema.RequestDecision;
import io.pekkoraft.internal.store.schema.StagedKeys;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.Done;

/**
 * The puts and deletes of one commit to a view, which take effect together although they may not
 * fit one Raft command.
 *
 * <p>A large append is invisible until its head moves. That does not work for rows, which replace
 * others. So a large change is first written as a redo log:
 *
 * <ol>
 *   <li>Its mutations are <em>staged</em> as the pieces of a blob. After a crash, the next writer
 *       deletes them like those of any unfinished write: see {@link StagedKeys}.
 *   <li>One put of the view's state names the blob. From then on the change is committed.
 *   <li>Further writes each <em>apply</em> some pieces, and delete them. The last piece has the
 *       offsets, and the state that no longer names the blob.
 * </ol>
 *
 * <p>During the third step, the view's reads wait, and any write of the projection first goes on
 * with that step. So does a new writer, also after a restore, because the id has a sweep mark. A
 * change of 3 MiB takes about 17 batches for the first step, and 20 for the third.
 */
final class ViewChange {
  /** A commit also deletes the former index entries, which its request does not name. */
  static final long MAX_BYTES = 3L * SizeLimit.VIEW_CHANGE.bytes();

  /** What a write reads to apply it. That fills a batch of the default size. */
  private static final int BYTES_PER_STEP = 192 << 10;

  private final ProjectionKeys keys;
  private final List<Mutations> pieces = new ArrayList<>();
  private Mutations.Builder open = Mutations.builder();
  private long bytes;

  ViewChange(ProjectionKeys keys) {
    this.keys = keys;
  }

  void put(byte[] key, byte[] value) {
    withRoomFor(Mutations.OVERHEAD + key.length + value.length).put(key, value);
  }

  void delete(byte[] key) {
    withRoomFor(Mutations.OVERHEAD + key.length).delete(key);
  }

  private Mutations.Builder withRoomFor(int more) {
    if (open.size() > 0 && open.size() + more > Blob.PIECE_BYTES) {
      if (bytes <= MAX_BYTES) {
        pieces.add(open.build());
      }
      open = Mutations.builder(Blob.PIECE_BYTES);
    }
    bytes += more;
    return open;
  }

  long bytes() {
    return bytes;
  }

  /**
   * Ends the change. The decision is false if it is too large, and then writes nothing.
   *
   * @param offsets the changes of offsets and skips
   * @param afterCommit how the writer gets to the third step of a large change
   */
  RequestDecision<Boolean> finish(
      Mutations offsets,
      ViewState before,
      ViewState after,
      FollowUp afterCommit,
      ReadHandle store) {
    if (open.size() > 0) {
      pieces.add(open.build());
    }
    var last = Mutations.builder().addAll(offsets);
    if (!after.equals(before)) {
      last.put(keys.view(), ProjectionRecords.encode(after));
    }
    var idKeys = new Keys(ProjectionIds.idOf(ProjectionKeys.nameOf(keys.prefix)));
    var sweepFrom = store.get(idKeys.sweepMark()).orElse(keys.prefix);
    return change -> {
      if (bytes + last.size() <= change.room()) {
        pieces.forEach(change::addAll);
        change.addAll(last.build());
        return true;
      }
      var number = change.nextOffset();
      var finished = after.withLargeChange(new LargeChange(number, 0));
      var all = new ArrayList<>(pieces);
      all.add(
          Mutations.builder()
              .addAll(offsets)
              .put(keys.view(), ProjectionRecords.encode(finished))
              .build());
      if (bytes > MAX_BYTES || !canBeStaged(all, change.room())) {
        return false;
      }
      var unfinished = before.withLargeChange(new LargeChange(number, all.size()));
      change.staging(idKeys).addPieces(blobOf(keys, unfinished.largeChange()), all);
      change.put(keys.view(), ProjectionRecords.encode(unfinished));
      change.put(idKeys.sweepMark(), sweepFrom);
      change.followWith(afterCommit);
      return true;
    };
  }

  /** One step must be able to apply any piece, and one to delete all of them after a crash. */
  private static boolean canBeStaged(List<Mutations> pieces, int room) {
    return pieces.size() * Blob.DELETION_BYTES_PER_PIECE <= room
        && pieces.stream().allMatch(it -> it.size() + Blob.DELETION_BYTES_PER_PIECE <= room);
  }

  private static Blob blobOf(ProjectionKeys keys, LargeChange change) {
    return Blob.ofPieces(Keys.sliceOf(keys.prefix), change.number(), change.pieces());
  }

  /** Applies the next pieces of an unfinished change. The request is then decided again. */
  static RequestDecision<Done> applySome(ProjectionKeys keys, LargeChange large, ReadHandle store) {
    var steps = new ArrayList<Mutations>();
    var pieceKeys = blobOf(keys, large).pieceKeys();
    store.scan(
        pieceKeys.get(0),
        Keys.after(pieceKeys.get(pieceKeys.size() - 1)),
        (key, piece) -> {
          steps.add(
              Mutations.builder().addAll(Mutations.parse(Bytes.wrap(piece))).delete(key).build());
          return steps.stream().mapToInt(Mutations::size).sum() < BYTES_PER_STEP;
        });
    if (steps.isEmpty()) {
      throw MissingData.of("A piece of a change of view " + ProjectionKeys.nameOf(keys.prefix));
    }
    return change -> {
      change.addAll(steps.get(0));
      steps.stream()
          .skip(1)
          .takeWhile(it -> it.size() <= change.room())
          .forEachOrdered(change::addAll);
      change.followWith(FollowUp.REPEAT);
      return Done.done();
    };
  }

  /** The data as it will be when an unfinished change is applied, for a reader that can't wait. */
  static ReadHandle asIfApplied(ProjectionKeys keys, LargeChange large, ReadHandle store) {
    var overlay = new OverlayHandle(store);
    for (var key : blobOf(keys, large).pieceKeys()) {
      store.get(key).ifPresent(piece -> overlay.write(Mutations.parse(Bytes.wrap(piece))));
    }
    return overlay;
  }
}
