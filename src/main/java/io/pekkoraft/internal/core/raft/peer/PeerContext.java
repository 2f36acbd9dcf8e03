package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.protocol.RaftMessage;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The environment that the components of a peer share: the peer's actor, settings, clocks, random
 * number generator and {@link RaftEventLog}. Unlike {@link Peer}, the context gives no access to
 * the components themselves, so the constructor of each component shows which other components it
 * depends on.
 */
public final class PeerContext {
  private static final SelfMessage FLUSH = new SelfMessage.Flush();

  private final ActorContext<RaftMessage> actor;
  private final TimerScheduler<RaftMessage> timers;
  private final PeerSetup setup;
  private final MemoryBudget.Account memory;
  private final RaftEventLog peerEventLog;
  private long lastNumber;
  private boolean flushRequested;

  PeerContext(
      ActorContext<RaftMessage> actor,
      TimerScheduler<RaftMessage> timers,
      PeerSetup setup,
      MemoryBudget.Account memory,
      RaftEventLog peerEventLog) {
    this.actor = actor;
    this.timers = timers;
    this.setup = setup;
    this.memory = memory;
    this.peerEventLog = peerEventLog;
    this.lastNumber = random().nextLong() >>> 2; // Small enough never to overflow.
  }

  public ActorContext<RaftMessage> actor() {
    return actor;
  }

  public PeerSettings settings() {
    return setup.settings();
  }

  /**
   * Returns the founding members (the initial configuration) that were passed to this peer when it
   * was last started. They are not read from the peer's stored state, so they may differ from the
   * members that actually bootstrapped the peer's group.
   */
  public Configuration founders() {
    return setup.founders();
  }

  public boolean mayHaveUnlistedMembers() {
    return setup.environment().network().mayHaveUnlistedMembers();
  }

  public Set<PeerId> contacts() {
    return setup.environment().network().contacts();
  }

  /** Returns true if this founding member's node has deleted a group of the same name. */
  public boolean replacesDeletedGroup() {
    return setup.environment().network().highestNumberOfDeletedGroup().isPresent();
  }

  /**
   * Returns the data that the state machine keeps on disk, as the event store (this library's
   * replicated Pekko Persistence journal) does, or empty if the whole state is in memory. See
   * {@link PeerSetup#diskState}.
   */
  public Optional<DiskState> diskState() {
    return setup.diskState();
  }

  /** See {@link DiskState#isWriteThrough}. */
  public boolean isWriteThrough() {
    return diskState().filter(DiskState::isWriteThrough).isPresent();
  }

  /**
   * Returns whether so many changes are waiting to be written to the state machine's {@link
   * #diskState} that the peer must not apply more entries for now.
   */
  boolean isDiskStateLagging() {
    return diskState().filter(DiskState::isLagging).isPresent();
  }

  /**
   * Returns whether the state machine keeps its data on a disk that counts as nearly full, because
   * its free space has fallen below the amount that the node keeps in reserve; see {@link
   * DiskState#spareBytes}.
   */
  public boolean isDiskFull() {
    return diskState().filter(disk -> disk.spareBytes() < 0).isPresent();
  }

  /**
   * Returns the reason why this peer's group is closed for writes on this node, or empty if it is
   * open. For example, a node is closed so that another cluster can take over in a planned
   * failover. The result is always empty for a group that {@code ClusterRaft} does not manage.
   * While the group is closed, a leader appends no commands and fires none of the state machine's
   * timers (commands that the state machine has scheduled for later).
   */
  public Optional<String> whyClosed() {
    return setup.environment().whyClosed().get();
  }

  Optional<String> whyOutdated() {
    return setup.environment().whyOutdated().get();
  }

  public CommandCodec codec() {
    return setup.codec();
  }

  @SuppressWarnings("unchecked") // The format matches the type of the machine's state.
  public SnapshotFormat<Object> format() {
    return (SnapshotFormat<Object>) setup.format();
  }

  boolean isChangedInPlace(Object machineState) {
    return setup.isChangedInPlace(machineState);
  }

  /**
   * Returns the wall-clock time, in milliseconds since 1970. The wall clock may jump, so it is not
   * used for Raft's timeouts. It is used, for example, for the timestamps that a leader adds to log
   * entries, and for the state machine's timers that are due at an instant.
   */
  public long wallMillis() {
    return setup.environment().wallMillis().getAsLong();
  }

  public long nanoTime() {
    return setup.environment().nanoTime().getAsLong();
  }

  /**
   * Returns information about the other peers if a test controls the clock with Pekko's {@code
   * ManualTime}, or empty otherwise. The peer needs this information so that it does not mistake a
   * jump of the test's clock for the failure of another peer.
   */
  public Optional<ManualTimePeers> manualTime() {
    return setup.environment().manualTime();
  }

  /**
   * Returns how late a Pekko actor timer may fire on an idle computer. A longer delay is taken as a
   * sign that the peer was busy or paused.
   */
  public Duration usualTimerDelay() {
    return settings().heartbeatInterval().dividedBy(4);
  }

  public TimerScheduler<RaftMessage> timers() {
    return timers;
  }

  public RandomGenerator random() {
    return setup.environment().random();
  }

  /**
   * Returns a number that identifies a request or a client session (thesis §6.3). Counting starts
   * at a random number, so that other peers and earlier starts of this peer use different numbers.
   */
  public long nextNumber() {
    return ++lastNumber;
  }

  /** Returns the id for a new session, which no client can derive from the ids that it knows. */
  public SessionId nextSessionId() {
    var bits = nextNumber() ^ setup.environment().secrets().getAsLong();
    return SessionId.of(Math.max(1, bits & Long.MAX_VALUE));
  }

  public PeerFailureDetector failureDetector() {
    return setup.environment().failureDetector();
  }

  /**
   * Returns whether the placement driver, which assigns replicas to cluster nodes, is adding {@code
   * other} to the group or removing it, as far as this node knows. The result is also true if the
   * driver's assignment for the group does not include {@code other}, for example because the
   * driver has removed it. See {@link
   * io.pekkoraft.internal.core.raft.protocol.PeerNetwork#isMoving}.
   */
  public boolean isMoving(PeerId other) {
    return setup.environment().network().isMoving(other);
  }

  /** See {@link io.pekkoraft.internal.core.raft.protocol.PeerNetwork#supportedFormat}. */
  public OptionalInt supportedFormat(PeerId member) {
    return setup.environment().network().supportedFormat(member);
  }

  public NodeUpgrade upgrade() {
    return setup.environment().network().upgrade();
  }

  public void publish(RaftEvent event) {
    peerEventLog.publish(event);
  }

  public RaftEventLog peerEventLog() {
    return peerEventLog;
  }

  public RaftMetrics metrics() {
    return setup.environment().metrics();
  }

  public MemoryBudget sharedMemory() {
    return setup.environment().memory();
  }

  public MemoryBudget.Account memory() {
    return memory;
  }

  /**
   * Sends a {@code Flush} message to the peer itself, unless one is already pending. This message
   * normally starts the next write to the journal in which the peer stores its term, vote and log.
   * The message is handled after those that are already in the mailbox, so that their changes can
   * share one write.
   */
  public void requestFlush() {
    if (!flushRequested) {
      flushRequested = true;
      actor.getSelf().tell(FLUSH);
    }
  }

  void flushReceived() {
    flushRequested = false;
  }
}
