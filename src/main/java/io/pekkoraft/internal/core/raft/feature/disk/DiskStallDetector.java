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
 * Detects that the peer's own disk is stalled, which means that a write to the peer's journal
 * (which stores its term, vote and log) has been pending for longer than the setting {@code
 * disk-timeout}. While the disk is stalled, the peer does not campaign, and a leader transfers
 * leadership or steps down.
 *
 * <p>A timer checks the pending write periodically. The timer is not restarted for each write,
 * because most writes complete long before it expires. If the timer fires late, the delay is not
 * counted against the write: the JVM was paused or its threads were busy, so the write may not have
 * been waiting for the disk.
 */
public final class DiskStallDetector implements PeerFeature {
  private static final SelfMessage CHECK = new SelfMessage.CheckDisk();

  /**
   * The number of times that the timer fires during one disk timeout. The number must be high
   * enough that a shortage of threads is not mistaken for a stalled disk.
   *
   * <p>A write travels from the peer through its persistence actor and the Pekko Persistence plugin
   * to the disk, and the confirmation travels back. Each handover waits for a free thread, about
   * six times in total. The timer's message waits for a free thread only once per firing, and
   * {@link #check} extends the write's timeout if that wait makes the timer late. The timer must
   * therefore fire more than six times, so that the added time can cover all waits of the write.
   */
  private static final int CHECKS_PER_TIMEOUT = 10;

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final long timeoutNanos;
  private final MailboxClock clock;

  /**
   * True if the duration of a write can be measured. False in a test that advances the peer's clock
   * manually while the journal runs in real time.
   */
  private final boolean isMeasurable;

  private boolean isTimerRunning;
  private boolean isStalled;

  /** The time at which the stalled write started, in nanoseconds. */
  private long stalledWriteStart;

  /**
   * The last value of {@link PeerEventWriter#lastDurableEvent} that this detector has seen. That
   * number grows whenever a write to the journal completes.
   */
  private long lastDurableEvent;

  /**
   * The extra time that the current write is allowed because the timer fired late, in nanoseconds.
   */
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

  /**
   * Forbids campaigning and leading while the disk is stalled, because the peer could not store its
   * vote as a candidate, or its entries as the leader.
   */
  @Override
  public boolean forbids(Action action) {
    return isStalled && (action == Action.CAMPAIGN || action == Action.LEAD);
  }

  /**
   * Clears the stall if a write has completed. Starts the timer if a write is in progress and the
   * timer is not running yet.
   */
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
   * Checks, when the timer fires, whether the pending write has exceeded the timeout.
   *
   * @return true if this call has newly detected that the disk is stalled
   */
  boolean check() {
    isTimerRunning = false;
    var timerDelayNanos = clock.timerFired().toNanos();
    if (!persistence.isWriting() || isStalled) {
      return false;
    }
    var writingNanos = persistence.writingFor().toNanos();
    // Limit the extension to the age of the write, because part of the timer's delay may have
    // occurred before this write began.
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
