package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.schema.HeldEvents;
import io.pekkoraft.internal.store.schema.RequestRules.Decided;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.DeadLetterSuppression;

/** The protocol of a {@link WriterActor}. */
sealed interface WriterMessage extends DeadLetterSuppression {
  record Submit(List<WriterRequest> requests) implements WriterMessage {}

  record LeadershipGained(LocalReplica leader) implements WriterMessage {}

  record LeadershipLost() implements WriterMessage {}

  /** The writer has failed a while ago, and should claim its group even without a request. */
  record ClaimDue() implements WriterMessage {}

  /** See {@link EventWriter#pause}. Two pauses are never equal. */
  final class Pause implements WriterMessage {
    final Duration limit;
    final Runnable onDrained;

    Pause(Duration limit, Runnable onDrained) {
      this.limit = limit;
      this.onDrained = onDrained;
    }
  }

  record Resume(Pause pause) implements WriterMessage {}

  /** Queues behind the messages in the mailbox, so that their requests are decided together. */
  record Flush() implements WriterMessage {}

  // The steps of a claim, in their order.

  sealed interface ClaimStep extends WriterMessage {
    /** The number of the claim. A reply to an earlier one is ignored. */
    long claim();
  }

  record Claimed(long claim, Fence fence) implements ClaimStep {}

  /**
   * @param stored the last batch in the local store
   */
  record HandoverRead(long claim, Fence fence, long stored, WriterHandover handover)
      implements ClaimStep {}

  /** Follows only if the store has more batches than the claim has found. */
  record StoreCompared(long claim, long stored, Fence latest) implements ClaimStep {}

  record ClaimFailed(long claim, Throwable cause) implements ClaimStep {}

  /**
   * @param patience how much longer the writer waits for the clocks of other nodes
   */
  record CheckClock(Duration patience) implements WriterMessage {}

  record BeginSession() implements WriterMessage {}

  // The replies to a session. They may arrive after its end, and then settle its batches.

  record BatchAnswered(WriterSession session, long batch, Fence fence) implements WriterMessage {}

  record BatchFailed(WriterSession session, long batch, Throwable cause) implements WriterMessage {}

  /**
   * @param decided for the first of the requests
   */
  record StoreRead(WriterSession session, List<WriterRequest> requests, List<Decided> decided)
      implements WriterMessage {}

  record Confirmed(WriterSession session, List<ReadConfirmations.Reply> replies, Fence fence)
      implements WriterMessage {}

  /** A read of the store or of the fence has failed. */
  record ReadFailed(WriterSession session, Throwable cause) implements WriterMessage {}

  record WatchesDue(WriterSession session) implements WriterMessage {}

  record PagesRead(WriterSession session, WriterRequest watch, GroupProgress reply)
      implements WriterMessage {}

  record HoldExpired(WriterSession session, WriterRequest job) implements WriterMessage {}

  // The steps of a sweeper's round, in their order.

  record SweepDue(Sweeper sweeper) implements WriterMessage {}

  /**
   * @param holds empty if a group has not answered
   */
  record ProjectionsRead(Sweeper sweeper, Optional<DeletionHolds> holds) implements WriterMessage {}

  record HeldFound(Sweeper sweeper, List<HeldEvents.Found> page) implements WriterMessage {}

  // The search for the outcome of an ended session's batches.

  record Poll(WriterSession session) implements WriterMessage {}

  record Polled(WriterSession session, Fence fence) implements WriterMessage {}

  record PollFailed(WriterSession session) implements WriterMessage {}

  record GiveUp(WriterSession session) implements WriterMessage {}
}
