package io.pekkoraft.testkit;

import io.pekkoraft.Effect;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the timers of a state machine during a simulation. A timer is a named command that the
 * state machine has scheduled, either after a delay or at an instant. A timer must never fire
 * early. It must fire exactly once, unless it is canceled or restarted, or the log entry through
 * which it would fire is skipped.
 *
 * <p>This oracle (a check that runs alongside the simulation) learns about timers from the {@link
 * Effect}s that the command handler returns. It measures delays in the simulator's virtual time,
 * because the clocks of the peers may drift or jump. A timer that is set to an instant counts as
 * early if no peer's wall clock has reached that instant.
 */
final class TimerOracle {
  private final Oracles.Violations violations;
  private final Map<String, Pending> pending = new TreeMap<>();
  private final Set<ContentEquality.Key> firedCommands = new HashSet<>();

  /**
   * For each wall-clock timestamp, the virtual time in nanoseconds at which a peer, usually the
   * leader, first read that timestamp from its clock.
   */
  private final Map<Instant, Long> readAtNanos = new HashMap<>();

  private double fastestRate = 1;
  private double slowestRate = 1;

  /**
   * A timer that has been started, and has neither fired nor been canceled.
   *
   * @param startNanos the virtual time from which the delay is measured: the moment at which a
   *     peer's wall clock first gave the timestamp of the command that started the timer
   */
  record Pending(TimerEntry id, TimerChange start, long startNanos) {
    /**
     * Returns true if the timer is due within {@code limit}. For a timer with a delay, the limit is
     * compared with the whole delay, even if a part of the delay has already passed.
     *
     * @param now the current wall-clock time, which is used only for a timer that is set to an
     *     instant
     */
    boolean isDueWithin(Duration limit, Instant now) {
      return start instanceof TimerChange.StartAt at
          ? !at.time().isAfter(now.plus(limit))
          : ((TimerChange.Start) start).delay().compareTo(limit) <= 0;
    }
  }

  TimerOracle(Oracles.Violations violations) {
    this.violations = violations;
  }

  void wallClockRead(long millis, long nowNanos) {
    readAtNanos.putIfAbsent(Instant.ofEpochMilli(millis), nowNanos);
  }

  /**
   * Records that a node's clock now runs at the given rate, where 1 is the correct speed. The
   * checks allow for the most extreme rates seen so far: a clock that runs 1% fast may fire a timer
   * 1% early.
   */
  void clockRateChanged(double rate) {
    fastestRate = Math.max(fastestRate, rate);
    slowestRate = Math.min(slowestRate, rate);
  }

  void applied(AppliedCommand applied, long nowNanos) {
    applied.timer().ifPresent(timer -> fired(timer, applied, nowNanos));
    var receivedAt = readAtNanos.get(applied.context().timestamp());
    violations.require(
        receivedAt != null,
        "a timestamp comes from a leader's wall clock: no peer's clock has shown the timestamp of"
            + " %s",
        applied.context());
    for (var change : applied.effect().map(Effect::timers).orElse(List.of())) {
      pending.remove(change.name());
      if (!(change instanceof TimerChange.Cancel) && receivedAt != null) {
        var id = new TimerEntry(change.name(), applied.context().index());
        pending.put(change.name(), new Pending(id, change, receivedAt));
      }
    }
  }

  private void fired(TimerEntry id, AppliedCommand applied, long nowNanos) {
    firedCommands.add(new ContentEquality.Key(applied.command()));
    var timer = pending.remove(id.name());
    if (timer == null || !timer.id().equals(id)) {
      violations.require(
          false,
          "a timer fires once, unless it is cancelled or restarted: %s has applied %s, but the"
              + " pending timer of that name is %s",
          id,
          applied,
          timer);
      return;
    }
    if (timer.start() instanceof TimerChange.StartAt start) {
      // Comparing the timestamps is sufficient. applied() checks that each command's timestamp
      // comes from a peer's wall clock, so a timestamp at or after the timer's instant shows that a
      // peer's clock has reached that instant.
      violations.require(
          !applied.context().timestamp().isBefore(start.time()),
          "a timer never fires before its instant: %s, which began at index %s, has fired at %s",
          start,
          id.startedAt(),
          applied.context().timestamp());
      return;
    }
    var waited = Duration.ofNanos((long) Math.ceil((nowNanos - timer.startNanos()) * fastestRate));
    violations.require(
        waited.compareTo(((TimerChange.Start) timer.start()).delay()) >= 0,
        "a timer is never early: %s, which began at index %s, has fired after %s",
        timer.start(),
        id.startedAt(),
        waited);
  }

  boolean hasPending() {
    return !pending.isEmpty();
  }

  /** Returns the timers that have neither fired nor been canceled. */
  List<Pending> pending() {
    return List.copyOf(pending.values());
  }

  boolean isPending(Pending timer) {
    return pending.get(timer.id().name()) == timer;
  }

  boolean hasFired(Object command) {
    return firedCommands.contains(new ContentEquality.Key(command));
  }

  /**
   * Returns the virtual time that the slowest clock seen so far needs to advance by {@code delay}.
   */
  Duration onSlowestClock(Duration delay) {
    return Duration.ofNanos((long) (delay.toNanos() / slowestRate));
  }
}
