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
 * The batches of one epoch whose outcome is open. The fence accepts batches only in the order of
 * their numbers, so the committed ones are always a prefix.
 *
 * <p>The writer therefore knows a batch's number before it proposes the batch, and need not wait
 * for one commit to send the next. A step is never divided, and steps keep their order.
 *
 * @param <W> a write that waits for its batch
 */
final class BatchPipeline<W> {
  /**
   * Bounds the bytes in flight. {@link LastCommittedWrite} relies on this limit, also for the logs
   * that earlier releases have written, so it must never be lowered.
   */
  static final int MAX_IN_FLIGHT = 4;

  /** With fewer writes in flight, the group is not busy, and the latency of each matters more. */
  static final int BUSY_WRITES = 3;

  private final long epoch;

  /** Leaves room in each batch for the last offset, which {@link #send} adds. */
  private final int maxStepBytes;

  /** They will get the numbers after {@link #lastSent}. Only the last one takes further steps. */
  private final Deque<Unsent<W>> unsent = new ArrayDeque<>();

  /** Proposed, and not known to be committed or refused; the oldest first. */
  private final Deque<Sent<W>> sent = new ArrayDeque<>();

  private long lastSent;

  /**
   * At most {@link #lastSent}. Batches are numbered over all epochs, so both begin at the claim.
   */
  private long lastCommitted;

  private static final class Unsent<W> {
    final Mutations.Builder mutations = Mutations.builder();
    final List<W> writes = new ArrayList<>();

    /** A step of a large write, which fills the batch when that is sent. */
    @Nullable Supplier<Mutations> reservedFor;

    /** Of the last write that ends in this batch; 0 if there is none. */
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

  /** The number of the batch that has the latest step. */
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

  /** Adds a write, which is committed with the last of its steps. */
  void add(W write, List<Mutations> steps, Mutations.WriteMarker offsets) {
    for (var i = 0; i < steps.size() - 1; i++) {
      // Reading a step from the list encodes it, so that waits until its batch is proposed.
      var index = i;
      unsent.add(new Unsent<>());
      unsent.getLast().reservedFor = () -> steps.get(index);
    }
    addStep(steps.get(steps.size() - 1));
    unsent.getLast().writes.add(write);
    unsent.getLast().mutations.writeMarker(offsets);
    unsent.getLast().lastOffset = offsets.last();
  }

  /** Proposes the batches that are due. */
  void send(Consumer<ReplicaCommand.Batch> propose) {
    while (sent.size() < MAX_IN_FLIGHT && isNextDue()) {
      var batch = unsent.remove();
      if (batch.reservedFor != null) {
        batch.mutations.addAll(batch.reservedFor.get());
      }
      // In the same batch as the writes, so that no later writer begins below a committed offset.
      if (batch.lastOffset > 0) {
        WriterHandover.putLastOffset(batch.mutations, batch.lastOffset);
      }
      sent.add(new Sent<>(++lastSent, batch.writes));
      propose.accept(new ReplicaCommand.Batch(epoch, lastSent, batch.mutations.build()));
    }
  }

  /**
   * In a busy group, a batch leaves when the last one has committed, and grows until then: a round
   * costs the replicas many times as much as a write in it. Large batches do not wait.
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

  /** Removes and returns the writes that the fence has accepted. */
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

  /** Removes and returns the writes of the proposed batches from {@code number} on. */
  List<W> takeSentFrom(long number) {
    var writes = new ArrayList<W>();
    while (!sent.isEmpty() && sent.getLast().number() >= number) {
      writes.addAll(0, sent.removeLast().writes());
    }
    return writes;
  }

  /** Removes and returns the writes that were not proposed, and so have certainly had no effect. */
  List<W> takeUnsent() {
    var writes = new ArrayList<W>();
    while (!unsent.isEmpty()) {
      writes.addAll(unsent.remove().writes);
    }
    return writes;
  }
}
