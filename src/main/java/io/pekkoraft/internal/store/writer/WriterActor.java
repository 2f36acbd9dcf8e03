package io.pekkoraft.internal.store.writer;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.core.common.pekko.ResumeOnFailure;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.internal.store.writer.WriterMessage.BatchAnswered;
import io.pekkoraft.internal.store.writer.WriterMessage.BatchFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.BeginSession;
import io.pekkoraft.internal.store.writer.WriterMessage.CheckClock;
import io.pekkoraft.internal.store.writer.WriterMessage.ClaimDue;
import io.pekkoraft.internal.store.writer.WriterMessage.ClaimFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.ClaimStep;
import io.pekkoraft.internal.store.writer.WriterMessage.Claimed;
import io.pekkoraft.internal.store.writer.WriterMessage.Confirmed;
import io.pekkoraft.internal.store.writer.WriterMessage.Flush;
import io.pekkoraft.internal.store.writer.WriterMessage.GiveUp;
import io.pekkoraft.internal.store.writer.WriterMessage.HandoverRead;
import io.pekkoraft.internal.store.writer.WriterMessage.HeldFound;
import io.pekkoraft.internal.store.writer.WriterMessage.HoldExpired;
import io.pekkoraft.internal.store.writer.WriterMessage.LeadershipGained;
import io.pekkoraft.internal.store.writer.WriterMessage.LeadershipLost;
import io.pekkoraft.internal.store.writer.WriterMessage.PagesRead;
import io.pekkoraft.internal.store.writer.WriterMessage.Pause;
import io.pekkoraft.internal.store.writer.WriterMessage.Poll;
import io.pekkoraft.internal.store.writer.WriterMessage.PollFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.Polled;
import io.pekkoraft.internal.store.writer.WriterMessage.ProjectionsRead;
import io.pekkoraft.internal.store.writer.WriterMessage.ReadFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.Resume;
import io.pekkoraft.internal.store.writer.WriterMessage.StoreCompared;
import io.pekkoraft.internal.store.writer.WriterMessage.StoreRead;
import io.pekkoraft.internal.store.writer.WriterMessage.Submit;
import io.pekkoraft.internal.store.writer.WriterMessage.SweepDue;
import io.pekkoraft.internal.store.writer.WriterMessage.WatchesDue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.BehaviorBuilder;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * The writer of one group on one node. It claims the group through the local peer, which succeeds
 * only if that peer leads, and then executes requests in a {@link WriterSession}.
 *
 * <pre>
 * idle ──▶ claiming ──▶ waitingForClock ──▶ writing
 *  ▲          │                │               │
 *  └──────────┴────────────────┴───────────────┘  a failure, or the loss of leadership
 * </pre>
 *
 * <p>A claim also settles the batches that the previous session had in flight, because it fixes the
 * last batch of that epoch. A deposed writer reads the fence until the next writer has claimed. So
 * an outcome stays unknown only if the local peer can't reach a leader in time.
 */
final class WriterActor {
  /** A group may have its quorum while most nodes are down, and then must not wait for them. */
  static final Duration CLOCK_PATIENCE = Duration.ofSeconds(2);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Keeps a lasting error from filling the log with claims. A request causes a claim at once. */
  private static final Duration CLAIM_DELAY_AFTER_EXCEPTION = Duration.ofSeconds(1);

  private final WriterSetup setup;
  private final WriterMailbox mailbox;
  private JobQueue jobs;
  private final Set<Pause> pauses = new LinkedHashSet<>();

  /** The pauses that wait for the batches in flight. */
  private final List<Pause> undrained = new ArrayList<>();

  /** The local peer that was last seen leading. If it is deposed, its refusals name the leader. */
  private Optional<LocalReplica> replica = Optional.empty();

  /** The session that has begun last. Once it has ended, its batches may be in doubt. */
  private Optional<WriterSession> lastSession = Optional.empty();

  /** Numbers this actor's claims, so that the late replies of an abandoned one are recognized. */
  private long lastClaim;

  private boolean isFlushQueued;

  private WriterActor(WriterSetup setup, WriterMailbox mailbox) {
    this.setup = setup;
    this.mailbox = mailbox;
    this.jobs = new JobQueue(setup.budget(), setup.groups());
  }

  static Behavior<WriterMessage> create(WriterSetup setup) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  var writer = new WriterActor(setup, new WriterMailbox(context.getSelf(), timers));
                  return ResumeOnFailure.around(
                      WriterMessage.class, writer.idle(), writer::onException);
                }));
  }

  /**
   * An exception may leave offsets, heads and batches half-changed, and a request in no place at
   * all. So the writer discards the session and the queue, and its next claim reads the truth from
   * the store. Clients repeat their requests, as after the crash of a leader. A restart of the
   * actor would also forget the pauses, and that its peer leads.
   */
  private Behavior<WriterMessage> onException(RuntimeException cause) {
    jobs.abandon(
        new OutcomeUnknown(
            "The request may or may not have taken effect: its group's writer has failed with "
                + cause));
    jobs = new JobQueue(setup.budget(), setup.groups());
    lastSession.ifPresent(
        session -> {
          session.end(cause);
          mailbox.schedule(setup.doubtTimeout(), new GiveUp(session));
          pollLater(session);
        });
    mailbox.schedule(CLAIM_DELAY_AFTER_EXCEPTION, new ClaimDue());
    return idle();
  }

  // The states.

  private Behavior<WriterMessage> idle() {
    return withCommonRules(
        Behaviors.receive(WriterMessage.class)
            .onMessage(Flush.class, flush -> claimForRequests())
            .onMessage(ClaimDue.class, due -> replica.isEmpty() ? becomeIdle() : claim())
            // If the peer still leads, there is no later writer to wait for.
            .onMessage(Poll.class, poll -> poll(poll.session()) ? claim() : Behaviors.same()));
  }

  private Behavior<WriterMessage> claiming(long claim) {
    return withCommonRules(
        Behaviors.receive(WriterMessage.class)
            .onMessage(ClaimStep.class, step -> step.claim() != claim, step -> Behaviors.same())
            .onMessage(Claimed.class, this::onClaimed)
            .onMessage(HandoverRead.class, this::onHandoverRead)
            .onMessage(StoreCompared.class, this::onStoreCompared)
            .onMessage(ClaimFailed.class, failed -> refuseRequests(failed.cause())));
  }

  private Behavior<WriterMessage> waitingForClock(Fence fence, WriterHandover handover) {
    return withCommonRules(
        Behaviors.receive(WriterMessage.class)
            .onMessage(CheckClock.class, check -> checkClock(fence, handover, check.patience()))
            .onMessage(BeginSession.class, begin -> beginSession(fence, handover)));
  }

  private Behavior<WriterMessage> writing(WriterSession session) {
    return withCommonRules(
        Behaviors.receive(WriterMessage.class)
            .onMessage(Flush.class, flush -> advance(session))
            .onMessage(
                LeadershipGained.class,
                gained -> {
                  end(session, WriterSession.superseded());
                  return onLeadershipGained(gained);
                })
            // Held watches do not touch the fence, and would not notice the loss.
            .onMessage(
                LeadershipLost.class, lost -> end(session, new NotLeader(Optional.empty()))));
  }

  /** Each reply names its session, so that one that has ended still learns of its batches. */
  private Behavior<WriterMessage> withCommonRules(BehaviorBuilder<WriterMessage> state) {
    return state
        .onMessage(Submit.class, thenFlush(submit -> submit.requests().forEach(jobs::offer)))
        .onMessage(BatchAnswered.class, thenFlush(reply -> reply.session().onBatchAnswered(reply)))
        .onMessage(BatchFailed.class, thenFlush(reply -> reply.session().onBatchFailed(reply)))
        .onMessage(StoreRead.class, thenFlush(reply -> reply.session().onStoreRead(reply)))
        .onMessage(Confirmed.class, thenFlush(reply -> reply.session().onConfirmed(reply)))
        .onMessage(ReadFailed.class, thenFlush(reply -> reply.session().end(reply.cause())))
        .onMessage(ClaimDue.class, thenFlush(due -> {}))
        .onMessage(WatchesDue.class, thenFlush(due -> due.session().onWatchesDue()))
        .onMessage(PagesRead.class, thenFlush(read -> read.session().onPagesRead(read)))
        .onMessage(HoldExpired.class, thenFlush(due -> due.session().onHoldExpired(due.job())))
        .onMessage(SweepDue.class, thenFlush(due -> due.sweeper().beginRound()))
        .onMessage(
            ProjectionsRead.class,
            thenFlush(read -> read.sweeper().onProjectionsRead(read.holds())))
        .onMessage(HeldFound.class, thenFlush(found -> found.sweeper().onHeldFound(found.page())))
        .onMessage(Poll.class, thenFlush(poll -> poll(poll.session())))
        .onMessage(Polled.class, thenFlush(this::onPolled))
        .onMessage(PollFailed.class, thenFlush(failed -> pollLater(failed.session())))
        .onMessage(GiveUp.class, thenFlush(timeout -> timeout.session().failWritesInDoubt()))
        .onMessage(Pause.class, thenFlush(this::onPause))
        .onMessage(Resume.class, thenFlush(this::onResume))
        .onMessage(LeadershipGained.class, this::onLeadershipGained)
        .onMessage(LeadershipLost.class, lost -> becomeIdle())
        .onMessage(Flush.class, flush -> flushWithoutSession())
        .onAnyMessage(ofAbandonedClaim -> Behaviors.same())
        .build();
  }

  private <M> org.apache.pekko.japi.function.Function<M, Behavior<WriterMessage>> thenFlush(
      Consumer<M> handler) {
    return message -> {
      requestFlush();
      handler.accept(message);
      return Behaviors.same();
    };
  }

  /** The flush queues behind the messages in the mailbox, so that their writes share a batch. */
  private void requestFlush() {
    if (!isFlushQueued) {
      isFlushQueued = true;
      mailbox.self().tell(new Flush());
    }
  }

  private Behavior<WriterMessage> becomeIdle() {
    requestFlush();
    return idle();
  }

  // Claiming.

  private Behavior<WriterMessage> claimForRequests() {
    flushWithoutSession();
    if (replica.isEmpty()) {
      jobs.refuseReady(new NotLeader(Optional.empty()));
    }
    return jobs.hasReady() ? claim() : Behaviors.same();
  }

  /** Claims without waiting for a request, since a deposed writer may wait for the claim. */
  private Behavior<WriterMessage> onLeadershipGained(LeadershipGained gained) {
    replica = Optional.of(gained.leader());
    return claim();
  }

  private Behavior<WriterMessage> claim() {
    var claim = ++lastClaim;
    replica()
        .propose(
            new ReplicaCommand.BeginEpoch(), stepOf(claim, fence -> new Claimed(claim, fence)));
    return claiming(claim);
  }

  /** No earlier writer can add a batch now, so the handover that is read next stays true. */
  private Behavior<WriterMessage> onClaimed(Claimed claimed) {
    var fence = claimed.fence();
    lastSession.ifPresent(session -> session.settle(fence));
    requestFlush();
    replica()
        .read(
            Workload.WRITE,
            fence.lastBatch(),
            handle ->
                new HandoverRead(
                    claimed.claim(), fence, handle.lastBatch(), WriterHandover.read(handle)),
            stepOf(claimed.claim(), read -> read));
    return Behaviors.same();
  }

  /**
   * A store may be ahead of its own peer's log, after a crash or a copy, but never of the group's:
   * it would take new batches for replayed ones. So if it is ahead of the claim, either a later
   * writer has written since, or the store does not belong to this log.
   */
  private Behavior<WriterMessage> onHandoverRead(HandoverRead read) {
    if (read.stored() > read.fence().lastBatch()) {
      replica()
          .readFence(
              stepOf(read.claim(), fence -> new StoreCompared(read.claim(), read.stored(), fence)));
      return Behaviors.same();
    }
    return checkClock(read.fence(), read.handover(), CLOCK_PATIENCE);
  }

  private Behavior<WriterMessage> onStoreCompared(StoreCompared compared) {
    if (compared.latest().lastBatch() < compared.stored()) {
      replica()
          .markDamaged(
              "ends at batch "
                  + compared.stored()
                  + ", but the log of its group at batch "
                  + compared.latest().lastBatch()
                  + ", as in a file copy of a running node");
    }
    return refuseRequests(WriterSession.superseded());
  }

  private Behavior<WriterMessage> refuseRequests(Throwable cause) {
    jobs.refuseReady(WriterSession.refusalFor(cause));
    return becomeIdle();
  }

  /** A node that has started with a wrong clock must not take the offsets along. */
  private Behavior<WriterMessage> checkClock(
      Fence fence, WriterHandover handover, Duration patience) {
    var clock = setup.clock();
    if (!clock.time().isInitialized() && !patience.isNegative()) {
      scheduleClockTimer(POLL_INTERVAL, new CheckClock(patience.minus(POLL_INTERVAL)));
      return waitingForClock(fence, handover);
    }
    var delay = Watermark.delayOfNextWriter(clock, handover);
    if (delay.isZero()) {
      return beginSession(fence, handover);
    }
    scheduleClockTimer(delay, new BeginSession());
    return waitingForClock(fence, handover);
  }

  /** With one key, no message of an abandoned claim can begin the session of a later one. */
  private void scheduleClockTimer(Duration delay, WriterMessage message) {
    mailbox.timers().startSingleTimer(CheckClock.class, message, delay);
  }

  private <T> BiConsumer<@Nullable T, @Nullable Throwable> stepOf(
      long claim, Function<T, WriterMessage> next) {
    return mailbox.pipe(next, cause -> new ClaimFailed(claim, cause));
  }

  private LocalReplica replica() {
    return replica.orElseThrow();
  }

  // Writing.

  private Behavior<WriterMessage> beginSession(Fence fence, WriterHandover handover) {
    requestFlush();
    var session = new WriterSession(setup, fence, handover, replica(), mailbox, jobs);
    lastSession = Optional.of(session);
    return writing(session);
  }

  private Behavior<WriterMessage> advance(WriterSession session) {
    isFlushQueued = false;
    if (session.hasEnded()) {
      return retire(session);
    }
    if (!session.hasInFlight()) {
      reportDrained();
    }
    session.learnEvictions(setup.evictions().get());
    session.advance(/* mayWrite= */ pauses.isEmpty());
    return session.hasEnded() ? retire(session) : Behaviors.same();
  }

  private Behavior<WriterMessage> end(WriterSession session, Throwable cause) {
    session.end(cause);
    return retire(session);
  }

  // Settling the batches of an ended session.

  private Behavior<WriterMessage> retire(WriterSession session) {
    if (session.isInDoubt()) {
      mailbox.schedule(setup.doubtTimeout(), new GiveUp(session));
      mailbox.self().tell(new Poll(session));
    }
    return becomeIdle();
  }

  /** Returns whether the session is still in doubt. */
  private boolean poll(WriterSession session) {
    if (session.isInDoubt()) {
      replica()
          .readFence(
              mailbox.pipe(fence -> new Polled(session, fence), cause -> new PollFailed(session)));
    }
    return session.isInDoubt();
  }

  private void onPolled(Polled polled) {
    polled.session().settle(polled.fence());
    pollLater(polled.session());
  }

  private void pollLater(WriterSession session) {
    if (session.isInDoubt()) {
      mailbox.schedule(POLL_INTERVAL, new Poll(session));
    }
  }

  // Pauses.

  /** The timer ends a pause whose owner never resumes it. */
  private void onPause(Pause pause) {
    pauses.add(pause);
    undrained.add(pause);
    mailbox.timers().startSingleTimer(pause, new Resume(pause), pause.limit);
  }

  private void onResume(Resume resume) {
    pauses.remove(resume.pause());
    undrained.remove(resume.pause());
    mailbox.timers().cancel(resume.pause());
  }

  private Behavior<WriterMessage> flushWithoutSession() {
    isFlushQueued = false;
    // A batch in doubt may still be committed, so the group is not at rest yet.
    if (lastSession.filter(WriterSession::isInDoubt).isEmpty()) {
      reportDrained();
    }
    return Behaviors.same();
  }

  private void reportDrained() {
    undrained.forEach(pause -> pause.onDrained.run());
    undrained.clear();
  }
}
