package io.pekkoraft.bench.results;

import java.util.Locale;

/** A kind of measured value. The names are the columns of {@code runs.csv}. */
public enum Metric {
  THROUGHPUT("Operations/s", 0, true),
  P50("Latency, median, ms", 2, false),
  P99("Latency, 99th percentile, ms", 2, false),
  CPU_TIME("CPU time for each operation, without the JIT compilers, us", 1, false),
  ALLOCATED("Bytes allocated for each operation", 0, false),
  SYSTEM_CALLS("System calls of I/O and polling for each operation", 3, false),
  THREAD_SWITCHES("Thread switches for each operation", 3, false),
  SYNCS("Syncs for each operation", 4, false),
  /** Near 0 after a long warm-up. */
  COMPILERS("CPU time of the JIT compilers, % of one processor", 0, false),
  FIRST_LEADER("Time until the first leader, s", 2, false),
  COMPILATIONS("Compilations in the leader's JVM", 0, false),
  CLASSES("Classes loaded in the leader's JVM", 0, false),
  /** The time from the kill to the reply of the next command. */
  FAIL_OVER("Failover, ms", 0, false),
  /** 0 if the reads of the system are linearizable. */
  READS_WITHOUT_QUORUM("Reads served while all followers were stopped", 0, false),
  RECOVERY("Time from the restart until the next write, s", 2, false),
  ACKNOWLEDGED("Acknowledged requests", 0, true),
  FAILURES("Failed requests", 0, false),
  /** Acknowledged commands that were not applied, or applied commands that were not sent. */
  MISCOUNT("Difference between applied and acknowledged commands", 0, false),
  LEADER_CHANGES("Changes of the leader", 0, false);

  private final String title;
  private final int decimals;
  private final boolean moreIsBetter;

  Metric(String title, int decimals, boolean moreIsBetter) {
    this.title = title;
    this.decimals = decimals;
    this.moreIsBetter = moreIsBetter;
  }

  /** The title with the unit. */
  public String title() {
    return title;
  }

  public boolean isBetter(double value, double other) {
    return moreIsBetter ? value > other : value < other;
  }

  /** Whether a ratio between two systems is meaningful. */
  public boolean isComparable() {
    return this != COMPILERS && this != READS_WITHOUT_QUORUM;
  }

  /** Whether a run with a value above 0 is invalid. */
  public boolean isFault() {
    return this == FAILURES || this == MISCOUNT || this == LEADER_CHANGES;
  }

  public String format(double value) {
    return String.format(Locale.ROOT, "%,." + decimals + "f", value).replace(',', ' ');
  }
}
