package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the writes of a {@link WriterSession} into numbered batches, and tracks each batch until
 * its outcome is known. A pipeline belongs to one epoch, which is the period in which one session
 * is the Raft group's <em>writer</em>, the only one that may propose the group's writes.
 *
 * <p>The group's state machine, the {@link Fence}, accepts batches only in the order of their
 * numbers, so the committed batches are always a prefix of the proposed ones. The writer therefore
 * knows a batch's number before it proposes the batch, and can propose the next batch without
 * waiting for a commit.
 *
 * <p>A write consists of one or more <em>steps</em>, each a set of puts and deletes. A step is
 * never split between batches, and steps keep their order. Each write also has one or more
 * <em>offsets</em>, which are positions in the order of all writes.
 *
 * @param <W> the type of a write that waits for the commit of its batch
 */
final class BatchPipeline<W> {
  /**
   * The maximum number of batches in flight, which bounds the bytes in flight. If a Raft log
   * contains batch {@code n}, {@link LastCommittedWrite} concludes that batch {@code n -
   * MAX_IN_FLIGHT} of the same epoch is committed. The limit must therefore never be lowered: the
   * conclusion would be wrong for a log that an earlier release wrote with the higher limit.
   */
  static final int MAX_IN_FLIGHT = 4;

  /**
   * The number of writes in flight from which the group counts as busy, so that further writes wait
   * and share a batch. With fewer writes in flight, the latency of each write matters more than
   * throughput.
   */
  static final int BUSY_WRITES = 3;

  private final long epoch;

  /**
   * The maximum size of the steps in one batch, in bytes. It leaves room for the record of the
   * group's last offset, which {@link #send} adds.
   */
  private final int maxStepBytes;

  /**
   * The batches that have not been proposed yet, the oldest first. They will get the numbers that
   * follow {@link #lastSent}. Steps are added only to the last batch.
   */
  private final Deque<Unsent<W>> unsent = new ArrayDeque<>();

  /**
   * The batches that have been proposed, but are not yet known to be committed or rejected, the
   * oldest first.
   */
  private final Deque<Sent<W>> sent = new ArrayDeque<>();

  private long lastSent;

  /**
   * The number of the last committed batch, at most {@link #lastSent}. Batch numbers continue
   * across epochs, so both fields start at the last batch that was accepted before this epoch.
   */
  private long lastCommitted;

  private static final class Unsent<W> {
    final Mutations.Builder mutations = Mutations.builder();
    final List<W> writes = new ArrayList<>();

    /**
     * {@link BatchPipeline#add} reserves a whole batch for each step of a write, except the last
     * step. This field supplies the step of such a batch, and is null for any other batch. The step
     * is encoded and added only when the batch is proposed.
     */
    @Nullable Supplier<Mutations> reservedFor;

    /**
     * The highest offset of the writes whose final step is in this batch, or 0 if there is no such
     * write.
     */
    long lastOffset;
  }

  private record Sent<W>(long number, List<W> writes) {}

  BatchPipeline(Fence claimed, int maxBatchBytes) {
    this.epoch = claimed.epoch();
    this.lastSent = claimed.lastBatch();
    this.lastCommitted = claimed.lastBatch();
    this.maxStepBytes = maxBatchBytes - WriterHandover.LAST_OFFSET_BYTES;
  }

  int maxStepBytes() {
    return maxStepBytes;
  }

  long lastCommitted() {
    return lastCommitted;
  }

  /** Returns the number of the batch that contains the most recently added step. */
  long lastAdded() {
    return lastSent + unsent.size();
  }

  boolean hasInFlight() {
    return !sent.isEmpty();
  }

  void addStep(Mutations step) {
    if (unsent.isEmpty()
        || unsent.getLast().reservedFor != null
        || unsent.getLast().mutations.size() + step.size() > maxStepBytes) {
      unsent.add(new Unsent<>());
    }
    unsent.getLast().mutations.addAll(step);
  }

  /**
   * Adds the steps of a write. The write counts as committed when the batch with its last step is
   * committed.
   */
  void add(W write, List<Mutations> steps, Mutations.WriteMarker offsets) {
    for (var i = 0; i < steps.size() - 1; i++) {
      // Defer reading the step from the list until its batch is proposed, because the list of a
      // large write encodes each step only when it is read.
      var index = i;
      unsent.add(new Unsent<>());
      unsent.getLast().reservedFor = () -> steps.get(index);
    }
    addStep(steps.get(steps.size() - 1));
    unsent.getLast().writes.add(write);
    unsent.getLast().mutations.writeMarker(offsets);
    unsent.getLast().lastOffset = offsets.last();
  }

  /**
   * Proposes the unsent batches that are due, as long as fewer than {@link #MAX_IN_FLIGHT} batches
   * are in flight.
   */
  void send(Consumer<ReplicaCommand.Batch> propose) {
    while (sent.size() < MAX_IN_FLIGHT && isNextDue()) {
      var batch = unsent.remove();
      if (batch.reservedFor != null) {
        batch.mutations.addAll(batch.reservedFor.get());
      }
      // Store the group's last offset in the same batch as the writes, so that no later writer can
      // start below a committed offset.
      if (batch.lastOffset > 0) {
        WriterHandover.putLastOffset(batch.mutations, batch.lastOffset);
      }
      sent.add(new Sent<>(++lastSent, batch.writes));
      propose.accept(new ReplicaCommand.Batch(epoch, lastSent, batch.mutations.build()));
    }
  }

  /**
   * Returns true if the oldest unsent batch should be proposed now. While at least {@link
   * #BUSY_WRITES} writes are in flight, the batch waits and collects further writes, because
   * replicating a batch costs the replicas many times as much as one additional write in it. A
   * batch does not wait if it is at least half full, or if another unsent batch follows it.
   */
  private boolean isNextDue() {
    return !unsent.isEmpty()
        && (writesInFlight() < BUSY_WRITES
            || unsent.size() > 1
            || unsent.getFirst().mutations.size() >= maxStepBytes / 2);
  }

  int writesInFlight() {
    var writes = 0;
    for (var batch : sent) {
      writes += batch.writes().size();
    }
    return writes;
  }

  /**
   * Removes the batches that the given state of the fence has accepted, and returns their writes.
   */
  List<W> takeCommitted(Fence fence) {
    var writes = new ArrayList<W>();
    while (!sent.isEmpty() && fence.contains(epoch, sent.getFirst().number())) {
      Invariant.check(
          sent.getFirst().number() == lastCommitted + 1,
          "batch %d must commit directly after batch %d",
          sent.getFirst().number(),
          lastCommitted);
      lastCommitted++;
      writes.addAll(sent.remove().writes());
    }
    return writes;
  }

  /**
   * Removes the proposed batches whose number is at least {@code number}, and returns their writes.
   */
  List<W> takeSentFrom(long number) {
    var writes = new ArrayList<W>();
    while (!sent.isEmpty() && sent.getLast().number() >= number) {
      writes.addAll(0, sent.removeLast().writes());
    }
    return writes;
  }

  /**
   * Removes the batches that have not been proposed, and returns their writes. These writes have
   * certainly not taken effect.
   */
  List<W> takeUnsent() {
    var writes = new ArrayList<W>();
    while (!unsent.isEmpty()) {
      writes.addAll(unsent.remove().writes);
    }
    return writes;
  }
}
