package io.pekkoraft.internal.core.raft.feature.disk;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckDisk;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import java.time.Duration;

/**
 * Detects that the peer's own disk is stalled: a write has taken longer than {@code disk-timeout}.
 * The timer is not restarted for each write, because most writes end long before it expires.
 *
 * <p>The time by which the timer is late does not count: the JVM was paused or its threads were
 * busy, so the write may not have been waiting for the disk.
 */
public final class DiskStallDetector implements PeerFeature {
  private static final SelfMessage CHECK = new SelfMessage.CheckDisk();

  /** More than the six times that a write and its confirmation wait for a thread. */
  private static final int CHECKS_PER_TIMEOUT = 10;

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final long timeoutNanos;
  private final MailboxClock clock;

  /** False if the journal works in real time while a test moves the peer's clock. */
  private final boolean isMeasurable;

  private boolean isTimerRunning;
  private boolean isStalled;

  /** When the stalled write started, in nanoseconds. */
  private long stalledWriteStart;

  /** The number of the last durable event that this detector has seen. */
  private long lastDurableEvent;

  /** The further time that the current write has been given because the timer was late. */
  private long extensionNanos;

  public DiskStallDetector(PeerContext context, PeerState state, PeerEventWriter persistence) {
    this.context = context;
    this.state = state;
    this.persistence = persistence;
    this.timeoutNanos = context.settings().leadership().diskTimeout().toNanos();
    this.clock = new MailboxClock(context::nanoTime, context.usualTimerDelay());
    this.isMeasurable = context.manualTime().filter(ManualTimePeers::hasRealTimeJournal).isEmpty();
  }

  public boolean isStalled() {
    return isStalled;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(CheckDisk.class, timer -> check());
  }

  /** A peer with a stalled disk could not store its vote, or its entries as the leader. */
  @Override
  public boolean forbids(Action action) {
    return isStalled && (action == Action.CAMPAIGN || action == Action.LEAD);
  }

  /** Starts the timer if a write is in progress and the timer is not running yet. */
  @Override
  public void onWriteProgress() {
    if (persistence.lastDurableEvent() != lastDurableEvent) {
      lastDurableEvent = persistence.lastDurableEvent();
      writeCompleted();
    }
    if (isMeasurable && !isTimerRunning && persistence.isWriting()) {
      scheduleCheck(timeoutNanos);
    }
  }

  private void scheduleCheck(long remainingNanos) {
    var delay = Duration.ofNanos(Math.min(remainingNanos, timeoutNanos / CHECKS_PER_TIMEOUT));
    isTimerRunning = true;
    context.timers().startSingleTimer(CHECK, CHECK, delay);
    clock.timerSet(delay);
  }

  /**
   * Handles the timer's message.
   *
   * @return whether the disk has just been found to be stalled
   */
  boolean check() {
    isTimerRunning = false;
    var timerDelayNanos = clock.timerFired().toNanos();
    if (!persistence.isWriting() || isStalled) {
      return false;
    }
    var writingNanos = persistence.writingFor().toNanos();
    // The timer may have become late before this write began.
    extensionNanos = Math.min(extensionNanos + timerDelayNanos, writingNanos);
    var remainingNanos = timeoutNanos + extensionNanos - writingNanos;
    if (remainingNanos > 0) {
      scheduleCheck(remainingNanos);
      return false;
    }
    isStalled = true;
    stalledWriteStart = context.nanoTime() - writingNanos;
    context.publish(
        new RaftEvent.DiskStalled(state.group(), state.id(), Duration.ofNanos(writingNanos)));
    return true;
  }

  private void writeCompleted() {
    extensionNanos = 0;
    if (isStalled) {
      isStalled = false;
      var duration = Duration.ofNanos(context.nanoTime() - stalledWriteStart);
      context.publish(new RaftEvent.DiskRecovered(state.group(), state.id(), duration));
    }
  }
}
