package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.CopyPart.Position;
import io.pekkoraft.internal.eventstore.replica.CopyPart.Step;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the steps of one part of a copy from a view of a replica.
 *
 * <p>A copy is sent in parts. Until the last one, the follower has a <em>partial copy</em>, which
 * has exactly the keys before some key, as they were after some batch. A part first brings these
 * keys to the batch of the view, with the batches in the {@link CopyBacklog}. That is possible
 * because batches are blind puts and deletes. It then adds the next keys of the view. So each part
 * can come from another view, and from another replica.
 */
final class ReplicaCopy {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);

  /** A receiver that is further behind gets parts without new keys. */
  private static final int MAX_BATCH_BYTES = 8 << 20;

  private final PinnedView view;
  private final BatchPosition target;
  private final List<Step> steps = new ArrayList<>();
  private Position from;
  private boolean isLast;

  /** The size of the changes to keys that the receiver does not have yet. */
  private int skippedBytes;

  private int pageBytes;

  /** How many of the last steps are pages. */
  private int pages;

  /** A part without steps, to which the receiver answers with its position. */
  ReplicaCopy(PinnedView view) {
    this.view = view;
    this.target = BatchPosition.of(view.stored().group().value(), view.stored().fence());
    this.from = Position.START;
  }

  /**
   * Reads the steps that follow a position, or those of a new copy if it can't be continued.
   *
   * @param newBytes about how many bytes of new keys and values the part has
   */
  void readAfter(String replica, Position position, int newBytes) {
    from = position;
    if (!from.equals(Position.START) && !addBatches()) {
      LOG.warn(
          "A copy of {} begins again, because this node lacks the batches after batch {}, at which"
              + " the receiver has stopped. A node keeps them for {} minutes, while it has space.",
          replica,
          from.history().batch(),
          CopyTimeout.MAX_IDLE.toMinutes());
      steps.clear();
      from = Position.START;
    }
    if (position().equals(Position.START) || position().history().equals(target)) {
      addPages(newBytes);
    }
  }

  /** Where the receiver is after this part. */
  Position position() {
    return steps.isEmpty() ? from : steps.get(steps.size() - 1).to();
  }

  /**
   * Returns false if a batch is missing, or the receiver has another history. A receiver that is
   * ahead gets nothing until this replica has applied as much.
   */
  private boolean addBatches() {
    var at = from.history();
    for (var bytes = 0; at.batch() < target.batch() && bytes < MAX_BATCH_BYTES; ) {
      var kept = view.keptForCopies(at);
      if (kept.isEmpty()) {
        return false;
      }
      var batches = kept.subList(0, (int) Math.min(kept.size(), target.batch() - at.batch()));
      at = at.after(batches);
      steps.add(new Step(changesOfCopiedKeys(batches), new Position(at, from.nextKey())));
      bytes += batches.stream().mapToInt(Mutations::size).sum();
    }
    return at.batch() == target.batch() ? at.equals(target) : at.group() == target.group();
  }

  private Mutations changesOfCopiedKeys(List<Mutations> batches) {
    var nextKey = from.nextKey().toArray();
    var changes = Mutations.builder();
    for (var batch : batches) {
      var before = changes.size();
      batch.forEach(
          (key, value) -> {
            if (isBefore(key, nextKey)) {
              changes.put(key, value);
            }
          },
          // All of them: a crash may have left the receiver with keys after its position.
          changes::delete);
      skippedBytes += batch.size() - (changes.size() - before);
    }
    // The receiver's erasure counts from this time, which is not after any of the deletions.
    batches.stream().flatMap(it -> it.stamps().stream()).findFirst().ifPresent(changes::stamp);
    return changes.build();
  }

  /** By how many bytes this part gains on the writes; negative if it only catches up with them. */
  int gainedBytes() {
    return pageBytes - skippedBytes;
  }

  private static boolean isBefore(byte[] key, byte[] nextKey) {
    return Arrays.compareUnsigned(key, nextKey) < 0;
  }

  /**
   * What the writes have added ahead of the copy comes on top of {@code newBytes}. Otherwise a copy
   * would never reach the end of an index that grows faster.
   */
  private void addPages(int newBytes) {

    for (var left = newBytes + skippedBytes; left > 0 && !isLast; ) {
      var page = view.page(position().nextKey(), Math.min(left, PinnedView.PAGE_BYTES));
      var size = page.puts().size();
      steps.add(new Step(page.puts(), new Position(target, page.nextKey())));
      isLast = size == 0;
      left -= size;
      pageBytes += size;
      pages++;
    }
  }

  /** The part still lacks its checkpoint. */
  CopyPart toPart(long totalBytes) {
    var batches = steps.stream().limit(steps.size() - pages).toList();
    var compressed =
        steps.stream().skip(batches.size()).map(Step::changes).map(CompressedPage::of).toList();
    return new CopyPart(
        Bytes.EMPTY, 0, view.stored(), totalBytes, from, batches, compressed, isLast);
  }
}
