package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The index of a Raft log entry together with the entry's term. If two logs contain the same
 * position, they are identical up to that position (Log Matching Property, §5.3).
 */
@ApiMayChange
public record LogPosition(Term term, LogIndex index) {
  /** The position before the first entry, which every log contains. */
  public static final LogPosition ORIGIN = new LogPosition(Term.ZERO, LogIndex.ZERO);

  /**
   * Returns true if a log whose last entry is at this position is at least as up to date as a log
   * whose last entry is at {@code other}. The log with the later last term is more up to date. If
   * the terms are equal, the longer log is more up to date (§5.4.1).
   */
  public boolean isAtLeastAsUpToDateAs(LogPosition other) {
    return term.equals(other.term) ? index.isAtLeast(other.index) : term.isNewerThan(other.term);
  }

  @Override
  public String toString() {
    return index + "@" + term;
  }
}
