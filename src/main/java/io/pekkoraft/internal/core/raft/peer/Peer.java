package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.event.Level;

/**
 * Creates and holds the components that all roles of a peer share, such as its persistent state,
 * its election timer and its snapshots. A peer is one member of a Raft group. The roles (follower,
 * candidate, leader and so on) are replaced at each role change, whereas this object lasts until
 * the peer's actor stops or restarts.
 *
 * <p>The roles have access to the whole peer. A component receives only the other components that
 * it needs, through its constructor.
 */
public final class Peer {
  private final PeerContext context;
  private final PeerNetwork network;
  private final PeerEventWriter persistence;
  private final PeerState state;
  private final Outbox outbox;

  private final LeaderContact leaderContact;
  private final LeasePromise leasePromise;
  private final ElectionTimer electionTimer;

  private final ApplierView applier;
  private final StateTrust trust;

  private final ReadReplies readReplies;
  private final ApplyRetry applyRetry;
  private final ApplyLoop applyLoop;
  private final PeerSnapshots snapshots;
  private final StateFault stateFault;

  private final TransferReply transferReply = new TransferReply();

  /**
   * The time at which this peer last received {@code PrepareToStop}, in nanoseconds; empty if it
   * has not received that message since it started its first role.
   */
  private Optional<Long> preparingToStopSince = Optional.empty();

  /**
   * Creates the components from the state that the peer has recovered from its journal.
   *
   * @param restored the state that was loaded from the recovered snapshot; empty if there is no
   *     snapshot or the snapshot could not be loaded
   */
  public Peer(
      ActorContext<RaftMessage> actor,
      TimerScheduler<RaftMessage> timers,
      PeerSetup setup,
      MemoryBudget.Account memory,
      ActorRef<PeerPersistence.Command> persistenceRef,
      SnapshotWorkers workers,
      ApplierView applier,
      Recovered recovered,
      Optional<Loaded> restored) {
    var peerEventLog = new RaftEventLog(actor, setup, this::term);
    this.context = new PeerContext(actor, timers, setup, memory, peerEventLog);
    this.network = setup.environment().network();
    this.persistence =
        new PeerEventWriter(
            persistenceRef,
            context.settings().limits().maxWriteBytes(),
            recovered.base().index().plus(recovered.entries().size()),
            setup.environment().nanoTime());
    this.state =
        new PeerState(setup, recovered, persistence, memory, peerEventLog, context::requestFlush);
    network.setGroupId(state.groupId());
    this.outbox = new Outbox(state.groupId(), network, persistence);

    this.leaderContact = new LeaderContact(context, state);
    this.leasePromise = new LeasePromise(state, context::nanoTime);
    var alarm =
        context.manualTime().isPresent()
            ? new ManualTimeAlarm(actor.getSelf(), timers, leaderContact)
            : new ElectionAlarm(
                actor.getSelf(),
                timers,
                leaderContact.clock(),
                () -> leaderContact.electionTimeout().min());
    this.electionTimer =
        new ElectionTimer(
            alarm,
            context.random(),
            leaderContact::electionTimeout,
            () ->
                context
                    .settings()
                    .leadership()
                    .priorities()
                    .rank(state.id(), state.configuration().voters()));

    this.applier = applier;
    applier
        .monitor()
        .reportMutationTo(description ->
            peerEventLog.log(Level.ERROR, "has a faulty state machine. {}", description));

    this.trust = new StateTrust(state, applier);
    this.readReplies = new ReadReplies(context, state, applier, trust);
    this.applyRetry = new ApplyRetry(context, state, applier);
    this.snapshots =
        new PeerSnapshots(
            context, state, persistence, applier, applyRetry, trust, workers, recovered.snapshot());

    this.stateFault = new StateFault(snapshots);
    this.applyLoop = new ApplyLoop(context, state, applier, applyRetry, snapshots, trust);
    restored.ifPresent(snapshots::restore);
    state.continueClock(applier.runtime().stamp());
    context
        .diskState()
        .ifPresent(disk -> disk.start(state.groupId(), new DiskListener(actor.getSelf())));
  }

  private record DiskListener(ActorRef<RaftMessage> peer) implements DiskState.Listener {
    @Override
    public void caughtUp() {
      peer.tell(new SelfMessage.ContinueApplying());
    }

    @Override
    public void failed(Throwable cause) {
      peer.tell(new SelfMessage.PersistenceFailed(cause));
    }
  }

  private Term term() {
    return state.term();
  }

  public PeerContext context() {
    return context;
  }

  // State.

  public PeerState state() {
    return state;
  }

  public ApplierView applier() {
    return applier;
  }

  public StateTrust trust() {
    return trust;
  }

  public ReadReplies readReplies() {
    return readReplies;
  }

  public ApplyRetry applyRetry() {
    return applyRetry;
  }

  public ApplyLoop applyLoop() {
    return applyLoop;
  }

  public PeerSnapshots snapshots() {
    return snapshots;
  }

  public StateFault stateFault() {
    return stateFault;
  }

  // Elections.

  public LeaderContact leaderContact() {
    return leaderContact;
  }

  public ElectionTimer electionTimer() {
    return electionTimer;
  }

  public LeasePromise leasePromise() {
    return leasePromise;
  }

  public TransferReply transferReply() {
    return transferReply;
  }

  /**
   * Prepares this peer to be stopped: for the duration of {@link InternalLimits#TRANSFER_TIMEOUT}
   * it does not become a candidate.
   */
  public void prepareToStop() {
    preparingToStopSince = Optional.of(context.nanoTime());
    context.peerEventLog().stopsWhile(this::isPreparingToStop);
  }

  public boolean isPreparingToStop() {
    return preparingToStopSince
        .map(since -> context.nanoTime() - since < InternalLimits.TRANSFER_TIMEOUT.toNanos())
        .orElse(false);
  }

  // Other peers.

  public Outbox outbox() {
    return outbox;
  }

  // The disk.

  public PeerEventWriter persistence() {
    return persistence;
  }

  public void flush() {
    context.flushReceived();
    persistence.flush();
    readReplies.flush();

    snapshots.freeMemoryIfNeeded();
    state.updateMemoryAccount();
  }

  /**
   * Records that the persistence actor has durably stored the peer's journal events up to and
   * including {@code eventNumber}.
   */
  public void stored(long eventNumber) {
    context.metrics().written(persistence.writingFor().toNanos());
    persistence.stored(eventNumber);
    state.updateMemoryAccount();
  }

  public void releaseResources() {
    applier.handlers().cancel();
    context.memory().close();
    context.diskState().ifPresent(DiskState::stop);
    context.failureDetector().unwatchAll();
    network.unregister();
    readReplies.abandon();

    snapshots.workers().cancellationFlag().cancel();
  }
}
