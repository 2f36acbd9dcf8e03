package io.pekkoraft.internal.cluster.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * What a node reports about its own clock, for the cluster status, the log and the metrics. The
 * values come from the node's {@link ClusterClock}, which compares the wall clock with the clocks
 * of the storing nodes (the nodes with a data directory, in which they can store replicas). The
 * time on which a majority of them agrees is the <em>cluster time</em>. The <em>baseline time</em>
 * is the cluster time without its recent jumps.
 *
 * @param skewMillis the amount by which the node's wall clock is ahead of the baseline time;
 *     negative if the wall clock is behind
 * @param isTrusted true if a majority agrees on a cluster time, and that time matches the baseline
 *     time
 */
public record ClockStatus(
    Fault fault, long skewMillis, @JsonProperty("isCertain") boolean isTrusted) {
  /**
   * How long the node may be without a majority that agrees on the time before a fault is reported.
   * A short period without a majority is normal while the nodes start. The time before the clock is
   * {@linkplain ClusterClock#isInitialized initialized} does not count.
   */
  private static final Duration WARN_AFTER = Duration.ofSeconds(30);

  /** The kinds of fault that the time of a node can have. */
  public enum Fault {
    NONE,

    /**
     * This node's wall clock differs from the clocks of the majority. The node uses the time of the
     * majority, which is trusted.
     */
    OUTVOTED,

    /**
     * The time on which the majority agrees has jumped, and the new time has not lasted long enough
     * to be trusted.
     */
    JUMPED,

    /** No majority of the nodes with a data directory agrees on a time. */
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
              skew
                  + "The node uses the time of the majority of the storing nodes instead. Correct"
                  + " its clock, and run NTP.");
      case JUMPED ->
          Optional.of(
              uncertain
                  + ", because the time on which the majority of the storing nodes agrees has"
                  + " jumped. If the new time is wrong, correct the clocks; otherwise the new time"
                  + " is trusted after "
                  + ClusterClock.SETTLING_TIME.toMinutes()
                  + " minutes.");
      case UNCONFIRMED ->
          Optional.of(
              uncertain
                  + ", because no majority of the storing nodes (the nodes with a data directory)"
                  + " agrees on the time. Check their clocks, and check that they are reachable.");
    };
  }
}
