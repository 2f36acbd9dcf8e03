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
 * The actor that executes the requests to one event group on this node. An event group is a Raft
 * group that stores a share of the event store's entities. Every node can have such an actor for
 * the group, but only the actor on the leader's node is the group's writer, which proposes the
 * group's writes to Raft in numbered batches.
 *
 * <p>To become the writer, the actor proposes a {@code BeginEpoch} command through the local peer,
 * which succeeds only if that peer is the leader. This attempt is called a <em>claim</em>. The
 * command starts a new <em>epoch</em> in the group's state machine, the {@link Fence}, which from
 * then on rejects the batches of earlier writers. The actor then reads the state that those writers
 * have stored (the {@link WriterHandover}), waits for a limited time until its clock can be used
 * (see {@link #checkClock}), and executes requests in a {@link WriterSession}.
 *
 * <pre>
 * idle ──▶ claiming ──▶ waitingForClock ──▶ writing
 *  ▲          │                │               │
 *  └──────────┴────────────────┴───────────────┘  a failure, or the loss of leadership
 * </pre>
 *
 * When a session stops, its batches in flight are <em>in doubt</em>: Raft may or may not commit
 * them. The next {@code BeginEpoch} command resolves the doubt, because the fence then shows the
 * last batch that it accepted in the previous epoch. A deposed writer therefore polls the fence,
 * for a limited time, until the next writer has started its epoch. As a rule, the outcome of a
 * write stays unknown only if the local peer cannot reach a leader in time.
 */
final class WriterActor {
  /**
   * The maximum time for which a new writer waits until the node's clock has been checked against
   * the clocks of other nodes. The wait is limited because a group may have a quorum while most
   * nodes of the cluster are down, and must then not wait for them.
   */
  static final Duration CLOCK_PATIENCE = Duration.ofSeconds(2);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * The delay after an exception before the actor proposes {@code BeginEpoch} again. The delay
   * keeps a persistent error from filling the Raft log with these commands. An incoming request, or
   * a batch that is in doubt, triggers the command sooner.
   */
  private static final Duration CLAIM_DELAY_AFTER_EXCEPTION = Duration.ofSeconds(1);

  private final WriterSetup setup;
  private final WriterMailbox mailbox;
  private JobQueue jobs;
  private final Set<Pause> pauses = new LinkedHashSet<>();

  /**
   * The active requests to pause writing whose {@code onDrained} callback has not run yet, because
   * they are waiting for the batches in flight.
   */
  private final List<Pause> undrained = new ArrayList<>();

  /**
   * The local peer that most recently became the leader. It is kept after the peer is deposed,
   * because the peer then rejects {@code BeginEpoch} with an error that names the new leader if it
   * is known, and the waiting requests receive that error.
   */
  private Optional<LocalReplica> replica = Optional.empty();

  /**
   * The most recently started session. After the session has stopped, the outcome of its last
   * batches may still be unknown.
   */
  private Optional<WriterSession> lastSession = Optional.empty();

  /**
   * The number of this actor's latest attempt to start an epoch. Replies carry the number, so that
   * late replies to an abandoned attempt can be ignored.
   */
  private long lastClaim;

  private boolean isFlushQueued;

  private WriterActor(WriterSetup setup, WriterMailbox mailbox) {
    this.setup = setup;
    this.mailbox = mailbox;
    this.jobs = new JobQueue(setup.budget(), setup.groups());
  }

  static Behavior<WriterMessage> create(WriterSetup setup) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          var writer = new WriterActor(setup, new WriterMailbox(context.getSelf(), timers));
          return ResumeOnFailure.around(WriterMessage.class, writer.idle(), writer::onException);
        }));
  }

  /**
   * Recovers from an exception in a message handler. The exception may have left the session's
   * state partly updated, and may have lost track of a request. The actor therefore discards the
   * session and the queue, and reads the correct state from the store when it starts the next
   * epoch. All pending requests fail with an unknown outcome, and clients retry them as they do
   * after the crash of a leader.
   *
   * <p>Restarting the actor would not be suitable, because it would also forget that the local peer
   * is the leader, and that a backup has paused writing.
   */
  private Behavior<WriterMessage> onException(RuntimeException cause) {
    jobs.abandon(
        new OutcomeUnknown(
            "The request may or may not have taken effect: its group's writer has failed with "
                + cause));
    jobs = new JobQueue(setup.budget(), setup.groups());
    lastSession.ifPresent(session -> {
      session.end(cause);
      mailbox.schedule(setup.doubtTimeout(), new GiveUp(session));
      pollLater(session);
    });
    mailbox.schedule(CLAIM_DELAY_AFTER_EXCEPTION, new ClaimDue());
    return idle();
  }

  // The behaviors for the actor's states.

  private Behavior<WriterMessage> idle() {
    return withCommonRules(
        Behaviors.receive(WriterMessage.class)
            .onMessage(Flush.class, flush -> claimForRequests())
            .onMessage(ClaimDue.class, due -> replica.isEmpty() ? becomeIdle() : claim())
            // If batches are still in doubt, try to start a new epoch, which resolves the doubt.
            // While the local peer is the leader, no other node can start one.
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
            // Stop the session explicitly, because its held watches (long polls, such as those of
            // live queries) never read the fence and would not notice the loss of leadership.
            .onMessage(
                LeadershipLost.class, lost -> end(session, new NotLeader(Optional.empty()))));
  }

  /**
   * Adds the message handlers that apply in every state. Each reply is passed to the session that
   * it names rather than to the current session, so that a session that has stopped still learns
   * the outcome of its batches.
   */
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

  /**
   * Sends a {@link Flush} to this actor, unless one is already queued. A new flush is processed
   * after the messages that are now in the mailbox, so their writes can share a batch.
   */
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

  // Starting an epoch.

  private Behavior<WriterMessage> claimForRequests() {
    flushWithoutSession();
    if (replica.isEmpty()) {
      jobs.refuseReady(new NotLeader(Optional.empty()));
    }
    return jobs.hasReady() ? claim() : Behaviors.same();
  }

  /**
   * Starts a new epoch as soon as the local peer has become the leader. This does not wait for a
   * request, because a deposed writer may need the new epoch to learn the outcome of its batches.
   */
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

  /**
   * Handles the commit of the {@code BeginEpoch} command: resolves the batches of the previous
   * session, and reads the {@link WriterHandover} from the store. No earlier writer can add a batch
   * from now on, so the state that is read cannot become outdated by their writes.
   */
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
   * Checks that the local store contains no more batches than the group has committed. A store with
   * more batches would mistake new batches for replays of batches that it already has. (It is
   * normal for a store to be ahead of the local peer's log after a crash, or after its data was
   * copied from another node. But the group has committed those batches.)
   *
   * <p>If the store has more batches than the fence had at the start of the epoch, then either a
   * later writer has written since, or the store does not belong to this log. Reading the fence
   * again distinguishes the two cases.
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
                  + ", which can happen if the data directory was copied while its node was"
                  + " running");
    }
    return refuseRequests(WriterSession.superseded());
  }

  private Behavior<WriterMessage> refuseRequests(Throwable cause) {
    jobs.refuseReady(WriterSession.refusalFor(cause));
    return becomeIdle();
  }

  /**
   * Starts the session, or first waits for the clock, from which the offsets that order the writes
   * are derived. There are two waits.
   *
   * <p>First, the writer waits for at most about {@code patience} until the clock has been checked
   * against other nodes. Offsets can never decrease, so a clock that is wrongly ahead could move
   * them ahead permanently.
   *
   * <p>Second, the previous writer may have reserved offsets slightly ahead of its clock, and the
   * new writer must start above them. It waits briefly for its own clock to reach them (see {@link
   * Watermark#delayOfNextWriter}). Otherwise, a later write on another node could get a lower
   * offset than this writer's first writes.
   */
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

  /**
   * Schedules the next step of the wait for the clock. All these timers use the same key, so that a
   * timer of an abandoned attempt to start an epoch cannot start the session of a later attempt.
   */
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

  // Running a session.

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

  // Determining the outcome of the batches of a session that has stopped.

  private Behavior<WriterMessage> retire(WriterSession session) {
    if (session.isInDoubt()) {
      mailbox.schedule(setup.doubtTimeout(), new GiveUp(session));
      mailbox.self().tell(new Poll(session));
    }
    return becomeIdle();
  }

  /**
   * Starts a read of the fence if the session has stopped with batches whose outcome is unknown.
   * Returns true if there are such batches.
   */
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

  // Pausing writes for a backup.

  /**
   * Registers a pause, and starts a timer that resumes the writer in case the requester of the
   * pause never does.
   */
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
    // Do not tell the requesters of the pauses that writing has stopped while a batch is in doubt,
    // because Raft may still commit that batch and change the group's data.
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
