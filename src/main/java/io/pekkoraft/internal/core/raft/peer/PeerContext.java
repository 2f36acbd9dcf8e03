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
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The surroundings of a peer's parts: its actor, settings, clock, random numbers and event log. It
 * gives no access to the parts.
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

  /** The founders with which this peer was started. Its group may have had other founders. */
  public Configuration founders() {
    return setup.founders();
  }

  /** See {@link PeerSetup#diskState}. */
  public Optional<DiskState> diskState() {
    return setup.diskState();
  }

  /** Whether the peer must wait for its {@link #diskState} before it applies more entries. */
  boolean isDiskStateLagging() {
    return diskState().filter(DiskState::isLagging).isPresent();
  }

  /** Whether the state machine keeps data on a disk that has less free space than its reserve. */
  public boolean isDiskFull() {
    return diskState().filter(disk -> disk.spareBytes() < 0).isPresent();
  }

  /** Why the node is closed for writes; empty if it is open. */
  public Optional<String> whyClosed() {
    return setup.environment().whyClosed().get();
  }

  public CommandCodec codec() {
    return setup.codec();
  }

  @SuppressWarnings("unchecked") // The format is the state machine's own.
  public SnapshotFormat<Object> format() {
    return (SnapshotFormat<Object>) setup.format();
  }

  boolean isChangedInPlace(Object machineState) {
    return Applier.isChangedInPlace(format(), machineState);
  }

  /** The wall clock, in milliseconds since 1970. It may jump, so it only dates entries. */
  public long wallMillis() {
    return setup.environment().wallMillis().getAsLong();
  }

  public long nanoTime() {
    return setup.environment().nanoTime().getAsLong();
  }

  /** Present if a test moves the clock with Pekko's {@code ManualTime}. */
  public Optional<ManualTimePeers> manualTime() {
    return setup.environment().manualTime();
  }

  /** How late a timer may be on an idle machine. */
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
   * Returns a number that identifies a request or a session. Counting starts at a random number, so
   * that other peers and earlier starts of this peer use different numbers.
   */
  public long nextNumber() {
    return ++lastNumber;
  }

  public PeerFailureDetector failureDetector() {
    return setup.environment().failureDetector();
  }

  /** See {@link io.pekkoraft.internal.core.raft.protocol.PeerNetwork#isMoving}. */
  public boolean isMoving(PeerId other) {
    return setup.environment().network().isMoving(other);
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

  /** Requests a {@code Flush} through the mailbox, so that several messages can share one write. */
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
