package io.pekkoraft;

/**
 * The index of an entry in the Raft log.
 *
 * @param value the index as a number, which is never negative. The first entry normally has index 1
 *     (Figure 2 of the Raft paper), and 0 stands for "before the first entry". Some groups start at
 *     a higher index; see {@link StateMachine#issuesFencingTokens()}
 */
public record LogIndex(long value) implements Comparable<LogIndex> {
  /** The index before the first entry, and the last index of a log that has never had an entry. */
  public static final LogIndex ZERO = new LogIndex(0);

  public LogIndex {
    if (value < 0) {
      throw new IllegalArgumentException(
          "A log index must not be negative, but was " + value + ".");
    }
  }

  /**
   * Returns the index with the given value.
   *
   * @throws IllegalArgumentException if {@code value} is negative
   */
  public static LogIndex of(long value) {
    return new LogIndex(value);
  }

  /** The index after this one. */
  public LogIndex next() {
    return plus(1);
  }

  /**
   * Returns this index plus {@code entries}, which may be negative.
   *
   * @throws IllegalArgumentException if the result would be negative
   */
  public LogIndex plus(long entries) {
    return new LogIndex(Math.addExact(value, entries));
  }

  /**
   * The index before this one.
   *
   * @throws IllegalArgumentException if this index is {@link #ZERO}
   */
  public LogIndex previous() {
    return new LogIndex(value - 1);
  }

  /** Whether this index is greater than {@code other}. */
  public boolean isAfter(LogIndex other) {
    return value > other.value;
  }

  /** Whether this index is greater than {@code other}, or equal to it. */
  public boolean isAtLeast(LogIndex other) {
    return value >= other.value;
  }

  /** The earlier of the two indexes. */
  public LogIndex min(LogIndex other) {
    return value <= other.value ? this : other;
  }

  /** The later of the two indexes. */
  public LogIndex max(LogIndex other) {
    return value >= other.value ? this : other;
  }

  @Override
  public int compareTo(LogIndex other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
