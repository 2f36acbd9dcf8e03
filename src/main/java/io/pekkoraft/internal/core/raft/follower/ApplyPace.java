package io.pekkoraft.internal.core.raft.follower;

import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a busy follower apply its committed entries in fewer and larger batches. Each batch costs
 * two thread switches, although no client waits for a follower's results. Entries that follow a
 * pause are applied at once.
 */
@NullMarked
public final class ApplyPace {
  private static final SelfMessage APPLY = new SelfMessage.ContinueApplying();
  private static final Duration MAX_DELAY = Duration.ofMillis(10);

  /** Keeps the delay well below the lag at which a follower counts as behind. */
  private static final int DELAYS_PER_HEARTBEAT = 5;

  private final PeerContext context;
  private final Duration delay;
  private final boolean isEnabled;
  private long lastCommitNanos;

  public ApplyPace(PeerContext context, ApplierView applier) {
    this.context = context;
    Duration share = context.settings().heartbeatInterval().dividedBy(DELAYS_PER_HEARTBEAT);
    this.delay = share.compareTo(MAX_DELAY) < 0 ? share : MAX_DELAY;
    // With ManualTime, the entries would wait until the test advances the clock.
    this.isEnabled = !applier.handlers().isInPlace() && context.manualTime().isEmpty();
    this.lastCommitNanos = context.nanoTime() - delay.toNanos();
  }

  /**
   * Records that the commit index has advanced. Returns true if a timer will apply the new entries,
   * and false if the caller must do so.
   */
  public boolean tryDelay() {
    long now = context.nanoTime();
    boolean isBusy = isEnabled && now - lastCommitNanos < delay.toNanos();
    lastCommitNanos = now;
    if (isBusy && !context.timers().isTimerActive(APPLY)) {
      context.timers().startSingleTimer(APPLY, APPLY, delay);
    }
    return isBusy;
  }

  /** Ends the delay. Returns true if entries were waiting, which the caller must now apply. */
  public boolean endDelay() {
    boolean wasDelayed = context.timers().isTimerActive(APPLY);
    context.timers().cancel(APPLY);
    return wasDelayed;
  }
}
