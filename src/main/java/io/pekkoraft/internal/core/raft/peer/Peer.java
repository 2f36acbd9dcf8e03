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
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.read.Freshness;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Creates and holds the parts of a peer that all its roles share. Only the roles know the whole
 * peer; a part gets the other parts that it needs.
 */
public final class Peer {
  private final PeerContext context;
  private final PeerNetwork network;
  private final PeerEventWriter persistence;
  private final PeerState state;
  private final Outbox outbox;
  private final DiskStallDetector diskStallDetector;
  private final LeaderContact leaderContact;
  private final LeasePromise leasePromise;
  private final ElectionTimer electionTimer;
  private final OtherGroupDetector otherGroupDetector;
  private final Applier<?> applier;
  private final NotificationPolls polls;
  private final ReadReplies readReplies;
  private final ApplyRetry applyRetry;
  private final ApplyLoop applyLoop;
  private final PeerSnapshots snapshots;
  private final ConsistencyCheck consistencyCheck;
  private final TransferReply transferReply = new TransferReply();

  /** When this peer last received {@code PrepareToStop}, in nanoseconds. */
  private Optional<Long> preparingToStopSince = Optional.empty();

  /**
   * @param restored the state that was loaded from the recovered snapshot; empty if there is no
   *     snapshot
   */
  public Peer(
      ActorContext<RaftMessage> actor,
      TimerScheduler<RaftMessage> timers,
      PeerSetup setup,
      MemoryBudget.Account memory,
      ActorRef<PeerPersistence.Command> persistenceRef,
      SnapshotWorkers workers,
      Recovered recovered,
      Optional<State> restored) {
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
    this.diskStallDetector = new DiskStallDetector(context, state, persistence);
    this.leaderContact = new LeaderContact(context, state);
    this.leasePromise = new LeasePromise(state, context::nanoTime);
    this.electionTimer =
        new ElectionTimer(
            actor.getSelf(),
            timers,
            leaderContact.clock(),
            context.manualTime().isPresent(),
            context.random(),
            leaderContact::electionTimeout,
            () ->
                context
                    .settings()
                    .leadership()
                    .priorities()
                    .rank(state.id(), state.configuration().voters()));
    this.otherGroupDetector = new OtherGroupDetector(context, state, outbox);
    this.applier = new Applier<>(setup.machine(), setup.codec(), context::isChangedInPlace);
    this.polls = new NotificationPolls(context, state, applier);
    this.readReplies = new ReadReplies(context, state, applier, polls, new Freshness());
    this.applyRetry = new ApplyRetry(context, state, applier);
    this.snapshots =
        new PeerSnapshots(
            context, state, persistence, applier, applyRetry, workers, recovered.snapshot());
    this.consistencyCheck = new ConsistencyCheck(context, state, applier, workers);
    this.applyLoop =
        new ApplyLoop(context, state, applier, applyRetry, snapshots, consistencyCheck);
    restored.ifPresent(
        loaded -> {
          var snapshot = recovered.snapshot().orElseThrow();
          applier.restore(loaded.at(snapshot.position()));
          snapshots.publishInstalled(snapshot);
        });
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

  public Applier<?> applier() {
    return applier;
  }

  public ReadReplies readReplies() {
    return readReplies;
  }

  public NotificationPolls polls() {
    return polls;
  }

  public ApplyRetry applyRetry() {
    return applyRetry;
  }

  public ApplyLoop applyLoop() {
    return applyLoop;
  }

  public ConsistencyCheck consistencyCheck() {
    return consistencyCheck;
  }

  public PeerSnapshots snapshots() {
    return snapshots;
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

  /** Whether this peer may become a pre-candidate or candidate. */
  public boolean mayCampaign() {
    return !state.dataLoss().exists() && !applier.isOutdated() && isEligible();
  }

  /** Whether this peer has lost its snapshot, or has an outdated state machine. */
  public boolean cannotServe() {
    return state.dataLoss().isSnapshotLost() || applier.isOutdated();
  }

  /** Whether this peer would campaign, except that it {@link #cannotServe}. */
  public boolean mayBeInterimLeader() {
    return cannotServe() && !state.dataLoss().isIncomplete() && isEligible();
  }

  private boolean isEligible() {
    return !state.hasIncarnationMismatch()
        && state.membership().mayCampaign(state.id(), state.log().committed())
        && !isPreparingToStop()
        && !otherGroupDetector.isExpectedByOtherGroup()
        && !diskStallDetector.isStalled();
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

  public OtherGroupDetector otherGroupDetector() {
    return otherGroupDetector;
  }

  // The disk.

  public PeerEventWriter persistence() {
    return persistence;
  }

  public DiskStallDetector diskStallDetector() {
    return diskStallDetector;
  }

  public void flush() {
    context.flushReceived();
    persistence.flush();
    diskStallDetector.watchWrite();
    snapshots.freeMemoryIfNeeded();
    state.updateMemoryAccount();
  }

  /** Records that the persistence actor has confirmed the peer events up to {@code eventNumber}. */
  public void stored(long eventNumber) {
    persistence.stored(eventNumber);
    state.updateMemoryAccount();
  }

  public void releaseResources() {
    context.memory().close();
    context.diskState().ifPresent(DiskState::stop);
    context.failureDetector().unwatchAll();
    network.unregister();
    polls.abandon();
    snapshots.workers().cancellationFlag().cancel();
  }
}
