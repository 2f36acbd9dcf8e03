package io.pekkoraft.demo;

import java.time.Duration;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * How long shows accepted no writes after a node was killed. Times are measured from the kill.
 *
 * @param probed the number of shows that are tested
 * @param waiting the shows that have not accepted a write yet
 * @param longest the longest time until a show accepted its first write, or until the test was
 *     stopped
 * @param failed the number of writes that failed before their show accepted one
 */
record Outage(State state, int probed, SortedSet<String> waiting, Duration longest, int failed) {
  enum State {
    /** At least one show has not accepted a write yet. */
    OUT,
    /** All shows have accepted a write. */
    OVER,
    /** The test was stopped before all shows had accepted a write. */
    UNFINISHED
  }

  Outage {
    waiting = new TreeSet<>(waiting);
  }

  static Outage of(Set<String> shows) {
    return new Outage(State.OUT, shows.size(), new TreeSet<>(shows), Duration.ZERO, 0);
  }

  /**
   * Records that a show has accepted a write that was sent after the kill. Only the first such
   * write of each show counts.
   */
  Outage answered(String show, Duration when) {
    if (state != State.OUT || !waiting.contains(show)) {
      return this;
    }
    var left = new TreeSet<>(waiting);
    left.remove(show);
    return new Outage(
        left.isEmpty() ? State.OVER : State.OUT,
        probed,
        left,
        when.compareTo(longest) > 0 ? when : longest,
        failed);
  }

  /** Counts a failed write, unless its show has accepted a write since the kill. */
  Outage failed(String show) {
    return state == State.OUT && waiting.contains(show)
        ? new Outage(state, probed, waiting, longest, failed + 1)
        : this;
  }

  Outage givenUp(Duration when) {
    return state == State.OUT ? new Outage(State.UNFINISHED, probed, waiting, when, failed) : this;
  }

  /**
   * @param now the time since the kill
   */
  Duration duration(Duration now) {
    return state == State.OUT ? now : longest;
  }
}
