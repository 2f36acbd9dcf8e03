package io.pekkoraft.internal.peer;

import io.pekkoraft.Configuration;
import io.pekkoraft.ElectionTimeout;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftEvent;
import io.pekkoraft.RaftMessage;
import io.pekkoraft.RaftMetrics;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.Term;
import io.pekkoraft.internal.apply.Applier;
import io.pekkoraft.internal.apply.Applier.CapturedState;
import io.pekkoraft.internal.apply.CommandCodec;
import io.pekkoraft.internal.election.MailboxClock;
import io.pekkoraft.internal.protocol.PeerFailureDetector;
import io.pekkoraft.internal.protocol.SelfMessage;
import io.pekkoraft.internal.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.storage.MemoryBudget;
import io.pekkoraft.internal.storage.RaftStore;
import io.pekkoraft.internal.storage.StoreWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/** The parts of a peer that all its roles share. */
public final class Peer {
  private static final SelfMessage FLUSH = new SelfMessage.Flush();

  private final ActorContext<RaftMessage> context;
  private final TimerScheduler<RaftMessage> timers;
  private final PeerSetup setup;
  private final PeerEventLog peerEventLog;
  private final MemoryBudget.Account memory;
  private final StoreWriter store;
  private final PeerState state;
  private final Outbox outbox;
  private final DiskStallDetector diskStallDetector;
  private final LeaderContact leaderContact;
  private final LeasePromise leasePromise;
  private final ElectionTimer electionTimer;
  private final OtherGroupDetector otherGroupDetector;
  private final Applier<?> applier;
  private final ApplyRetry applyRetry;
  private final ApplyLoop applyLoop;
  private final PeerSnapshots snapshots;
  private final ConsistencyCheck consistencyCheck;
  private final TransferReply transferReply = new TransferReply();
  private long lastNumber;
  private boolean flushRequested;

  /** When this peer last received {@code PrepareToStop}, in nanoseconds. */
  private Optional<Long> preparingToStopSince = Optional.empty();

  /**
   * @param restored the state that was loaded from the recovered snapshot; empty if there is no
   *     snapshot
   */
  public Peer(
      ActorContext<RaftMessage> context,
      TimerScheduler<RaftMessage> timers,
      PeerSetup setup,
      MemoryBudget.Account memory,
      ActorRef<RaftStore.Write> storeRef,
      SnapshotWorkers workers,
      Recovered recovered,
      Optional<State> restored) {
    this.context = context;
    this.timers = timers;
    this.setup = setup;
    this.peerEventLog = new PeerEventLog(context, setup, this::term);
    this.memory = memory;
    this.store =
        new StoreWriter(
            storeRef,
            settings().store().maxWriteBytes(),
            recovered.base().index().plus(recovered.entries().size()),
            setup.environment().nanoTime());
    this.state = new PeerState(setup, recovered, store, memory, peerEventLog, this::requestFlush);
    setup.environment().network().setGroupId(state.groupId());
    this.outbox = new Outbox(state.groupId(), setup.environment().network(), store);
    this.diskStallDetector = new DiskStallDetector(this);
    this.leaderContact = new LeaderContact(state, settings(), this::nanoTime, usualTimerDelay());
    this.leasePromise = new LeasePromise(state, this::nanoTime);
    this.electionTimer =
        new ElectionTimer(
            context.getSelf(),
            timers,
            clock(),
            random(),
            this::electionTimeout,
            () ->
                leadershipSettings().priorities().rank(state.id(), state.configuration().voters()));
    this.otherGroupDetector = new OtherGroupDetector(this);
    this.lastNumber = random().nextLong() >>> 2; // Small enough never to overflow.
    this.applier = new Applier<>(setup.machine(), setup.codec());
    this.applyRetry = new ApplyRetry(this);
    this.applyLoop = new ApplyLoop(this, format());
    this.snapshots = new PeerSnapshots(this, workers, recovered.snapshot());
    this.consistencyCheck = new ConsistencyCheck(this);
    restored.ifPresent(
        loaded -> {
          var snapshot = recovered.snapshot().orElseThrow();
          applier.restore(
              new CapturedState(snapshot.position(), loaded.machineState(), loaded.sessions()));
          snapshots.publishInstalled(snapshot);
        });
  }

  @SuppressWarnings("unchecked") // The format is the state machine's own.
  private SnapshotFormat<Object> format() {
    return (SnapshotFormat<Object>) setup.format();
  }

  private Term term() {
    return state.term();
  }

  // Settings.

  public RaftSettings settings() {
    return setup.settings();
  }

  public RaftSettings.Leadership leadershipSettings() {
    return settings().leadership();
  }

  /** The founders with which this peer was started. Its group may have had other founders. */
  Configuration founders() {
    return setup.founders();
  }

  // State.

  public PeerState state() {
    return state;
  }

  public Applier<?> applier() {
    return applier;
  }

  public ApplyRetry applyRetry() {
    return applyRetry;
  }

  public ApplyLoop applyLoop() {
    return applyLoop;
  }

  public CommandCodec codec() {
    return setup.codec();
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

  public ElectionTimeout electionTimeout() {
    return leaderContact.electionTimeout();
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
    return !state.hasIncarnationMismatch()
        && state.membership().mayCampaign(state.id(), state.log().committed())
        && !isPreparingToStop()
        && !otherGroupDetector.isExpectedByOtherGroup()
        && !diskStallDetector.isStalled();
  }

  /**
   * Prepares this peer to be stopped: for the duration of {@code transfer-timeout} it does not
   * become a candidate.
   */
  public void prepareToStop() {
    preparingToStopSince = Optional.of(nanoTime());
  }

  public boolean isPreparingToStop() {
    return preparingToStopSince
        .map(since -> nanoTime() - since < leadershipSettings().transferTimeout().toNanos())
        .orElse(false);
  }

  // Clocks and random numbers.

  public long nanoTime() {
    return setup.environment().nanoTime().getAsLong();
  }

  public MailboxClock clock() {
    return leaderContact.clock();
  }

  /** How late a timer may be on an idle machine. */
  Duration usualTimerDelay() {
    return settings().heartbeatInterval().dividedBy(4);
  }

  public TimerScheduler<RaftMessage> timers() {
    return timers;
  }

  public RandomGenerator random() {
    return setup.environment().random();
  }

  // Other peers.

  public Outbox outbox() {
    return outbox;
  }

  public PeerFailureDetector failureDetector() {
    return setup.environment().failureDetector();
  }

  /** See {@link io.pekkoraft.internal.protocol.PeerNetwork#isMoving}. */
  public boolean isMoving(PeerId other) {
    return setup.environment().network().isMoving(other);
  }

  public OtherGroupDetector otherGroupDetector() {
    return otherGroupDetector;
  }

  /**
   * Returns a number that identifies a request or a session. Counting starts at a random number, so
   * that other peers and earlier starts of this peer use different numbers.
   */
  public long nextNumber() {
    return ++lastNumber;
  }

  // Reports.

  public void publish(RaftEvent event) {
    peerEventLog.publish(event);
  }

  public PeerEventLog peerEventLog() {
    return peerEventLog;
  }

  public RaftMetrics metrics() {
    return setup.environment().metrics();
  }

  // Memory and disk.

  public MemoryBudget sharedMemory() {
    return setup.environment().memory();
  }

  MemoryBudget.Account memory() {
    return memory;
  }

  public StoreWriter store() {
    return store;
  }

  public DiskStallDetector diskStallDetector() {
    return diskStallDetector;
  }

  /** Requests a {@code Flush} through the mailbox, so that several messages can share one write. */
  public void requestFlush() {
    if (!flushRequested) {
      flushRequested = true;
      context.getSelf().tell(FLUSH);
    }
  }

  public void flush() {
    flushRequested = false;
    store.flush();
    diskStallDetector.watchWrite();
    snapshots.freeMemoryIfNeeded();
    state.updateMemoryAccount();
  }

  /** Records that the store has confirmed the store events up to {@code eventNumber}. */
  public void stored(long eventNumber) {
    store.stored(eventNumber);
    state.updateMemoryAccount();
  }

  // The actor.

  public ActorContext<RaftMessage> context() {
    return context;
  }

  public void releaseResources() {
    memory.close();
    failureDetector().unwatchAll();
    setup.environment().network().unregister();
    snapshots.workers().cancellationFlag().cancel();
  }
}
