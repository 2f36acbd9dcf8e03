package io.pekkoraft;

/**
 * A Raft term, which serves as the logical clock of a Raft group. Each term begins with an election
 * and has at most one leader (§5.1).
 *
 * @param value the number of the term, which is normally 0 before the first election and increases
 *     with each election. Some groups start at a high term instead, so that they do not repeat the
 *     terms of an earlier group; see {@link StateMachine#issuesFencingTokens()}
 */
public record Term(long value) implements Comparable<Term> {
  /** The term before the first election. */
  public static final Term ZERO = new Term(0);

  public Term {
    if (value < 0) {
      throw new IllegalArgumentException("A term must not be negative, but was " + value + ".");
    }
  }

  /**
   * Returns the term with the given number.
   *
   * @throws IllegalArgumentException if {@code value} is negative
   */
  public static Term of(long value) {
    return new Term(value);
  }

  /** Returns the following term, which a peer in this term enters when it becomes a candidate. */
  public Term next() {
    return new Term(Math.addExact(value, 1));
  }

  /** Whether this term has a greater number than {@code other}. */
  public boolean isNewerThan(Term other) {
    return value > other.value;
  }

  @Override
  public int compareTo(Term other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
