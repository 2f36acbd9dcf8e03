package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import java.time.Duration;

/**
 * Detects that the peer's own disk is stalled: a write has taken longer than {@code disk-timeout}.
 * The timer is not restarted for each write, because most writes end long before it expires.
 *
 * <p>The time by which the timer is late does not count: the JVM was paused or its threads were
 * busy, so the write may not have been waiting for the disk.
 */
public final class DiskStallDetector {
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

  /** The further time that the current write has been given because the timer was late. */
  private long extensionNanos;

  DiskStallDetector(PeerContext context, PeerState state, PeerEventWriter persistence) {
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

  /** How long the current write has been in progress; zero if there is none. */
  public Duration writingFor() {
    return persistence.isWriting()
        ? Duration.ofNanos(context.nanoTime() - persistence.writingSinceNanos())
        : Duration.ZERO;
  }

  /** Starts the timer if a write is in progress and the timer is not running yet. */
  public void watchWrite() {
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
  public boolean check() {
    isTimerRunning = false;
    var timerDelayNanos = clock.timerFired().toNanos();
    if (!persistence.isWriting() || isStalled) {
      return false;
    }
    var writingNanos = writingFor().toNanos();
    // The timer may have become late before this write began.
    extensionNanos = Math.min(extensionNanos + timerDelayNanos, writingNanos);
    var remainingNanos = timeoutNanos + extensionNanos - writingNanos;
    if (remainingNanos > 0) {
      scheduleCheck(remainingNanos);
      return false;
    }
    isStalled = true;
    context.publish(new RaftEvent.DiskStalled(state.group(), state.id(), writingFor()));
    return true;
  }

  public void writeConfirmed() {
    extensionNanos = 0;
    if (isStalled) {
      isStalled = false;
      context.publish(new RaftEvent.DiskRecovered(state.group(), state.id(), writingFor()));
    }
  }
}
