package io.pekkoraft.internal.cluster.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * What a node reports about its own clock, for the status, the log and the metrics.
 *
 * @param skewMillis by how much its wall clock is ahead of the baseline time of its {@link
 *     ClusterClock}
 */
public record ClockStatus(
    Fault fault, long skewMillis, @JsonProperty("isCertain") boolean isTrusted) {
  /** How long a majority may be missing without a warning, as it is during a start. */
  private static final Duration WARN_AFTER = Duration.ofSeconds(30);

  /** What is wrong with the time of a node. */
  public enum Fault {
    NONE,

    /**
     * This node's wall clock is wrong. The node uses the time of the majority, which is trusted.
     */
    OUTVOTED,

    /** The cluster time has jumped, and has not settled yet. */
    JUMPED,

    /** No majority of the storing nodes agrees on a time. */
    UNCONFIRMED
  }

  public static ClockStatus of(ClusterClock clock) {
    var now = clock.now();
    var skewMillis = (now.wallMicros() - now.baselineMicros()) / 1000;
    Fault fault;
    if (now.isTrusted()) {
      fault = isLarge(skewMillis) ? Fault.OUTVOTED : Fault.NONE;
    } else if (now.hasMajority()) {
      fault = Fault.JUMPED;
    } else {
      var hasLasted = clock.withoutMajority().filter(time -> time.compareTo(WARN_AFTER) >= 0);
      fault = hasLasted.isPresent() ? Fault.UNCONFIRMED : Fault.NONE;
    }
    return new ClockStatus(fault, skewMillis, now.isTrusted());
  }

  private static boolean isLarge(long skewMillis) {
    return Math.abs(skewMillis) > ClusterClock.MAX_SKEW.toMillis();
  }

  public Optional<Problem> problem(String node) {
    return warning(node).map(text -> Problem.of(Problem.Kind.CLOCK, text).withNodes(List.of(node)));
  }

  public Optional<String> warning(String node) {
    var skew =
        isLarge(skewMillis)
            ? String.format(
                Locale.ROOT,
                "The clock of %s is %d s %s. ",
                node,
                Math.round(Math.abs(skewMillis) / 1e3),
                skewMillis > 0 ? "ahead" : "behind")
            : "";
    var uncertain = skew + "The time is uncertain on " + node;
    return switch (fault) {
      case NONE -> Optional.empty();
      case OUTVOTED ->
          Optional.of(
              skew + "The node uses the time of the others. Correct its clock, and run NTP.");
      case JUMPED ->
          Optional.of(
              uncertain
                  + ", because it has jumped. If the new time is wrong, set it back; otherwise it"
                  + " is trusted after "
                  + ClusterClock.SETTLING_TIME.toMinutes()
                  + " minutes.");
      case UNCONFIRMED ->
          Optional.of(
              uncertain
                  + ", because no majority of the storing nodes agrees on it. Check their clocks,"
                  + " and that they answer.");
    };
  }
}
