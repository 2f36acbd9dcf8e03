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
 * Collects the puts and deletes of one commit to a view (a set of tables that a projection fills),
 * and makes them take effect atomically even if they do not fit into one <em>batch</em>, which is
 * the set of mutations in one Raft command.
 *
 * <p>Rows overwrite existing rows, so simply writing them in several batches would expose a partial
 * commit. A <em>large change</em>, which needs several batches, is therefore first written as a
 * redo log:
 *
 * <ol>
 *   <li>The mutations are <em>staged</em>, that is, stored as the pieces of a {@link Blob} without
 *       taking effect. After a crash during this step, the group's next writer (the actor that
 *       proposes batches on the leader) deletes these pieces like those of any unfinished write:
 *       see {@link StagedKeys}.
 *   <li>A single put makes the view's metadata record, the {@link ViewState}, refer to the blob.
 *       From then on, the change is committed.
 *   <li>Each further write <em>applies</em> some pieces: it executes their mutations and deletes
 *       the pieces. The last piece contains the projection's offsets, and a {@code ViewState} that
 *       no longer refers to the blob.
 * </ol>
 *
 * During the third step, requests to read the affected rows wait, and any write to the projection
 * first continues that step. The second step also stores a mark that requests a sweep (the writer's
 * background work) for the projection, and a sweep applies the remaining pieces. A new writer finds
 * this mark in the data, so it finishes the change even after a restore from a backup.
 */
final class ViewChange {
  /**
   * The maximum size of a change, in bytes. It is higher than the size limit of a commit request,
   * because a commit also deletes the previous index entries of its rows, which are not part of the
   * request.
   */
  static final long MAX_BYTES = 3L * SizeLimit.VIEW_CHANGE.bytes();

  /**
   * The approximate number of bytes of staged pieces that one write reads in order to apply them.
   * This amount fills a batch of the default size.
   */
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
   * Completes the change, and returns the {@link RequestDecision} that writes it: directly if it
   * fits into one batch, and otherwise as a large change. If the change is too large even for that,
   * the decision writes nothing and its result is false.
   *
   * @param offsets the mutations that store the commit's offsets and its skipped events (those that
   *     the projection has deliberately not processed)
   * @param afterCommit the {@link FollowUp} that makes the writer start applying the pieces once a
   *     large change is committed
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

  /**
   * Returns true if each piece can be applied within one batch, and if one batch can delete all
   * pieces after a crash.
   *
   * @param room the space in a batch, in bytes
   */
  private static boolean canBeStaged(List<Mutations> pieces, int room) {
    return pieces.size() * Blob.DELETION_BYTES_PER_PIECE <= room
        && pieces.stream().allMatch(it -> it.size() + Blob.DELETION_BYTES_PER_PIECE <= room);
  }

  private static Blob blobOf(ProjectionKeys keys, LargeChange change) {
    return Blob.ofPieces(Keys.sliceOf(keys.prefix), change.number(), change.pieces());
  }

  /**
   * Returns a {@link RequestDecision} (a function that adds the mutations of one request to a
   * batch) that applies the next pieces of an unfinished large change.
   *
   * <p>While such a change exists, a request to write to the projection or to sweep it only runs
   * this function. The request's own work is then still undone, so the function tells the writer to
   * execute the request again instead of responding to it.
   */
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

  /**
   * Returns a handle that shows the data as it will be once an unfinished large change has been
   * applied. It is meant for a reader that cannot wait, such as an export.
   */
  static ReadHandle asIfApplied(ProjectionKeys keys, LargeChange large, ReadHandle store) {
    var overlay = new OverlayHandle(store);
    for (var key : blobOf(keys, large).pieceKeys()) {
      store.get(key).ifPresent(piece -> overlay.write(Mutations.parse(Bytes.wrap(piece))));
    }
    return overlay;
  }
}
