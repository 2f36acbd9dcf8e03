package io.pekkoraft;

/**
 * Raft's logical clock: each term begins with an election and has at most one leader (§5.1).
 *
 * @param value 0 before the first election, then 1, 2, 3, ...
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
   * The term with this number.
   *
   * @throws IllegalArgumentException if {@code value} is negative
   */
  public static Term of(long value) {
    return new Term(value);
  }

  /** The term in which a peer of this term would become a candidate. */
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
