package io.pekkoraft.internal.peer;

import io.pekkoraft.RaftEvent;
import io.pekkoraft.internal.election.MailboxClock;
import io.pekkoraft.internal.protocol.SelfMessage;
import io.pekkoraft.internal.storage.StoreWriter;
import java.time.Duration;

/**
 * Detects that the peer's own disk is stalled: a write has taken longer than {@code disk-timeout}.
 * The timer is not restarted for each write, because most writes end long before it expires.
 */
public final class DiskStallDetector {
  private static final SelfMessage CHECK = new SelfMessage.CheckDisk();

  /** A write and its confirmation wait for a thread this many times, a timer only once. */
  private static final int QUEUES_PER_WRITE = 6;

  private final PeerContext context;
  private final PeerState state;
  private final StoreWriter store;
  private final long timeoutNanos;
  private final MailboxClock clock;
  private boolean isTimerRunning;
  private boolean isStalled;

  /** The further time that the current write has been given because the timer was late. */
  private long extensionNanos;

  DiskStallDetector(PeerContext context, PeerState state, StoreWriter store) {
    this.context = context;
    this.state = state;
    this.store = store;
    this.timeoutNanos = context.settings().leadership().diskTimeout().toNanos();
    this.clock = new MailboxClock(context::nanoTime, context.usualTimerDelay());
  }

  public boolean isStalled() {
    return isStalled;
  }

  /** How long the current write has been in progress; zero if there is none. */
  public Duration writingFor() {
    return store.isWriting()
        ? Duration.ofNanos(context.nanoTime() - store.writingSinceNanos())
        : Duration.ZERO;
  }

  /** Starts the timer if a write is in progress and the timer is not running yet. */
  public void watchWrite() {
    if (!isTimerRunning && store.isWriting()) {
      scheduleCheck(timeoutNanos);
    }
  }

  private void scheduleCheck(long nanos) {
    isTimerRunning = true;
    context.timers().startSingleTimer(CHECK, CHECK, Duration.ofNanos(nanos));
    clock.timerSet(Duration.ofNanos(nanos));
  }

  /**
   * Handles the timer's message. If the timer is late, the write may be waiting for a thread rather
   * than for the disk, so the peer checks again later. It does so once for each write, because the
   * next timer may be late as well.
   *
   * @return whether the disk has just been found to be stalled
   */
  public boolean check() {
    isTimerRunning = false;
    var timerDelayNanos = Math.min(clock.timerFired().toNanos(), timeoutNanos);
    if (!store.isWriting() || isStalled) {
      return false;
    }
    var overdueNanos = writingFor().toNanos() - timeoutNanos;
    if (overdueNanos >= 0 && extensionNanos == 0) {
      extensionNanos = QUEUES_PER_WRITE * timerDelayNanos;
    }
    var remainingNanos = extensionNanos - overdueNanos;
    if (remainingNanos > 0) {
      // The timer may outlast this write, and must then be on time for the next one.
      scheduleCheck(Math.min(remainingNanos, timeoutNanos));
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
