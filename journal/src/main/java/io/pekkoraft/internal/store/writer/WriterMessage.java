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

/**
 * The messages of a {@link WriterActor}, which executes the requests to one event group (a Raft
 * group that stores a share of the event store's entities).
 *
 * <p>Every node can have such an actor for the group, but only the actor on the leader's node can
 * become the group's <em>writer</em>. The writer proposes the group's writes in numbered
 * <em>batches</em>, each of which is one Raft command. The group's state machine, the {@link
 * Fence}, counts the batches that it has accepted. Each replica applies these batches to its
 * <em>local store</em>, a database on its node.
 *
 * <p>To become the writer, the actor commits a {@code BeginEpoch} command. This attempt is called a
 * <em>claim</em>. The command starts a new <em>epoch</em>, in which the fence ignores the batches
 * of earlier writers. The new writer then executes requests in a {@link WriterSession}.
 */
sealed interface WriterMessage extends DeadLetterSuppression {
  record Submit(List<WriterRequest> requests) implements WriterMessage {}

  record LeadershipGained(LocalReplica leader) implements WriterMessage {}

  record LeadershipLost() implements WriterMessage {}

  /**
   * A timer message that is scheduled when one of the actor's message handlers has thrown an
   * exception, which ends any session or claim. The actor then normally tries to become the writer
   * again, even if no request is waiting.
   */
  record ClaimDue() implements WriterMessage {}

  /**
   * Pauses writing, as described at {@link EventWriter#pause}. This class is not a record, because
   * the actor uses each pause as a set element and a timer key. Two pauses with the same fields
   * must remain distinct.
   */
  final class Pause implements WriterMessage {
    final Duration limit;
    final Runnable onDrained;

    Pause(Duration limit, Runnable onDrained) {
      this.limit = limit;
      this.onDrained = onDrained;
    }
  }

  record Resume(Pause pause) implements WriterMessage {}

  /**
   * Makes the actor process the queued requests. The actor sends this message to itself, so that it
   * arrives after the messages already in the mailbox and their requests are processed together.
   */
  record Flush() implements WriterMessage {}

  // The steps of starting an epoch, in the order in which they occur.

  sealed interface ClaimStep extends WriterMessage {
    /**
     * Returns the number of the claim that this message belongs to. The actor ignores the messages
     * of earlier claims.
     */
    long claim();
  }

  record Claimed(long claim, Fence fence) implements ClaimStep {}

  /**
   * The new writer has read from the local store what it needs to continue after the earlier
   * writers, such as their unfinished writes.
   *
   * @param stored the number of the last batch in the local store
   */
  record HandoverRead(long claim, Fence fence, long stored, WriterHandover handover)
      implements ClaimStep {}

  /**
   * The result of a second read of the fence. The writer makes this read only if the local store
   * contains more batches than the fence had accepted when the epoch started. Either a later writer
   * has added batches since, or the store is ahead of the group's log and therefore damaged. The
   * second read distinguishes the two cases.
   */
  record StoreCompared(long claim, long stored, Fence latest) implements ClaimStep {}

  record ClaimFailed(long claim, Throwable cause) implements ClaimStep {}

  /**
   * A timer message for a new writer that is waiting until its node's clock has been compared with
   * the clocks of other nodes. The writer waits because the offsets that order its writes are
   * derived from the clock and can never decrease. A clock that is wrongly ahead could move them
   * ahead permanently.
   *
   * @param patience how much longer the writer waits before it continues without the comparison
   */
  record CheckClock(Duration patience) implements WriterMessage {}

  record BeginSession() implements WriterMessage {}

  // The replies and timer messages for a session. They may arrive after the session has stopped. A
  // late reply can still tell the session whether its batches were committed.

  record BatchAnswered(WriterSession session, long batch, Fence fence) implements WriterMessage {}

  record BatchFailed(WriterSession session, long batch, Throwable cause) implements WriterMessage {}

  /**
   * Another thread has evaluated requests against the data in the local store.
   *
   * @param decided the results for a prefix of {@code requests}, in the same order. The remaining
   *     requests must be evaluated later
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

  // The steps of one round of the Sweeper, which removes the keys of deleted events, in the order
  // in which they occur.

  record SweepDue(Sweeper sweeper) implements WriterMessage {}

  /**
   * The {@link Sweeper} has asked all event groups how far their projections have progressed.
   *
   * @param holds the positions of the projections, or empty if one of the groups has not answered.
   *     A deleted event may be <em>held</em> (kept in the store) while a projection still needs it
   */
  record ProjectionsRead(Sweeper sweeper, Optional<DeletionHolds> holds) implements WriterMessage {}

  record HeldFound(Sweeper sweeper, List<HeldEvents.Found> page) implements WriterMessage {}

  // Polling the fence for the outcome of the batches of a session that has stopped.

  record Poll(WriterSession session) implements WriterMessage {}

  record Polled(WriterSession session, Fence fence) implements WriterMessage {}

  record PollFailed(WriterSession session) implements WriterMessage {}

  record GiveUp(WriterSession session) implements WriterMessage {}
}
