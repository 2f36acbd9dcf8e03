package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryApply;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import java.time.Duration;
import java.util.Optional;

/**
 * Tracks a committed entry that the peer has failed to apply, for example because the command
 * cannot be deserialized, and schedules retries with a backoff. While the entry keeps failing, the
 * peer applies no later entry.
 *
 * <p>Meanwhile the peer votes and replicates as usual. If no peer can apply the entry, the entry
 * may have to be skipped, and the group must still be able to commit the {@code SKIP} entry that
 * records this decision.
 */
public final class ApplyRetry {
  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private Optional<FailedEntry> failedEntry = Optional.empty();
  private long failingSinceNanos;
  private int failedAttempts;
  private boolean isBackoffOver;

  ApplyRetry(PeerContext context, PeerState state, ApplierView applier) {
    this.context = context;
    this.state = state;
    this.applier = applier;
  }

  /**
   * Returns the entry that could not be applied, with the reason, or empty if no entry is failing.
   */
  public Optional<FailedEntry> failedEntry() {
    return failedEntry;
  }

  /** Returns the number of failed attempts to apply the {@link #failedEntry()}. */
  public int failedAttempts() {
    return failedAttempts;
  }

  public void backoffOver() {
    isBackoffOver = true;
  }

  /**
   * Returns whether the peer is waiting for the end of the backoff before it retries the failed
   * entry.
   */
  boolean isWaiting() {
    return !isBackoffOver && failedEntry.map(FailedEntry::index).filter(this::isNext).isPresent();
  }

  /**
   * Returns whether the entry at {@code index} is still the next entry to apply. This is no longer
   * the case once the group has skipped the entry, or this peer has installed a snapshot from the
   * leader that includes the entry.
   */
  private boolean isNext(LogIndex index) {
    return applier.lastApplied().next().equals(index) && !isSkipped(index);
  }

  private boolean isSkipped(LogIndex index) {
    return state.log().skippedBy(index).map(state.log().committed()::isAtLeast).orElse(false);
  }

  /**
   * Records the result of the latest attempt to apply entries. Schedules a retry if an entry has
   * failed, and publishes an event when an entry first fails and when applying resumes.
   *
   * @return true if an entry could not be applied
   */
  boolean recordResult() {
    isBackoffOver = false;
    var latestFailedEntry = applier.failedEntry();
    failedEntry.map(FailedEntry::index).ifPresent(this::resumeIfApplied);
    if (latestFailedEntry.isEmpty()) {
      if (failedEntry.isPresent()) {
        // The failed entry was not applied, but did not fail again either. This means that the log
        // contains a SKIP entry for it, which is not committed yet. A new leader may truncate the
        // SKIP entry, so the retries continue.
        scheduleRetry();
      }
      return false;
    }
    var isNew =
        !failedEntry.map(FailedEntry::index).equals(latestFailedEntry.map(FailedEntry::index));
    if (isNew) {
      failingSinceNanos = context.nanoTime();
      failedAttempts = 0;
    }
    failedEntry = latestFailedEntry;
    scheduleRetry();
    failedAttempts++;
    if (isNew) {
      var reason = latestFailedEntry.get().reason();
      context.publish(
          new RaftEvent.ApplyFailed(
              state.group(), state.id(), latestFailedEntry.get().index(), reason));
    }
    return true;
  }

  private void scheduleRetry() {
    var wait = context.settings().limits().restartBackoff().delayAfterFailure(failedAttempts);
    context.timers().startSingleTimer(this, new RetryApply(), wait);
  }

  private void resumeIfApplied(LogIndex index) {
    if (applier.lastApplied().isAtLeast(index)) {
      failedEntry = Optional.empty();
      context.timers().cancel(this);
      context.publish(new RaftEvent.ApplyResumed(state.group(), state.id(), index, failingFor()));
    }
  }

  private Duration failingFor() {
    return Duration.ofNanos(context.nanoTime() - failingSinceNanos);
  }

  public Optional<Problem> problem() {
    return failedEntry.map(entry ->
        Problem.of(
            Problem.Kind.APPLY_FAILING,
            "has not been able to apply the entry at index "
                + entry.index()
                + " for "
                + failingFor().toMillis()
                + " ms, and applies nothing after it: "
                + entry.reason()));
  }
}
