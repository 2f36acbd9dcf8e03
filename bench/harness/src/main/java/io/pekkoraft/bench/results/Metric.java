package io.pekkoraft.bench.results;

import java.util.Locale;

/** A kind of measured value. The names are the columns of {@code runs.csv}. */
public enum Metric {
  THROUGHPUT("Operations/s", 0, true),
  P50("Latency, median, ms", 2, false),
  P99("Latency, 99th percentile, ms", 2, false),
  P99_9("Latency, 99.9th percentile, ms", 2, false),
  /** The CPU time of all processes of the group. The load runs in one of them. */
  CPU_TIME("CPU time for each operation, all processes, us", 1, false),
  CONTEXT_SWITCHES("Context switches for each operation, all processes", 2, false),
  /** The disk syncs of the whole machine. */
  DISK_SYNCS("Disk syncs for each operation, all disks", 3, false),
  /** Near 0 after a long warm-up. */
  COMPILERS("CPU time of the JVMs' compilers, % of one processor", 0, false),
  FAILURES("Failed requests", 0, false),
  /** The time from the kill to the reply of the next command. */
  FAIL_OVER("Failover, ms", 0, false),
  /** 0 if the reads of the system are linearizable. */
  READS_WITHOUT_QUORUM("Reads served while all followers were stopped", 0, false),
  RECOVERY("Recovery, s", 2, false);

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
    return this != COMPILERS && this != FAILURES && this != READS_WITHOUT_QUORUM;
  }

  public String format(double value) {
    return String.format(Locale.ROOT, "%,." + decimals + "f", value).replace(',', ' ');
  }

  /** The name of the plot's file. */
  String fileName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-') + ".png";
  }
}
