package io.pekkoraft.tool.demo;

import java.time.Duration;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * How long the shows (the entities of the ticket office demo) accepted no writes after a node was
 * killed, as measured by an {@link OutageProbe}. Durations are measured from the kill.
 *
 * @param probed the number of shows that the probe writes to
 * @param waiting the shows that have not accepted a write yet
 * @param longest the longest time that a show has needed to accept its first write; for an
 *     unfinished outage, the time until the probe was stopped
 * @param failedWrites the number of writes that failed before their show accepted one
 */
record Outage(
    State state, int probed, SortedSet<String> waiting, Duration longest, int failedWrites) {
  enum State {
    /** At least one show has not accepted a write yet. */
    ONGOING,
    /** All shows have accepted a write. */
    ENDED,
    /** The probe was stopped before all shows had accepted a write. */
    UNFINISHED
  }

  Outage {
    waiting = new TreeSet<>(waiting);
  }

  static Outage of(Set<String> shows) {
    return new Outage(State.ONGOING, shows.size(), new TreeSet<>(shows), Duration.ZERO, 0);
  }

  /**
   * Records that a show has accepted a write that was sent after the kill. Only the first such
   * write of each show counts.
   */
  Outage writeAccepted(String show, Duration sinceKill) {
    if (state != State.ONGOING || !waiting.contains(show)) {
      return this;
    }
    var stillWaiting = new TreeSet<>(waiting);
    stillWaiting.remove(show);
    return new Outage(
        stillWaiting.isEmpty() ? State.ENDED : State.ONGOING,
        probed,
        stillWaiting,
        sinceKill.compareTo(longest) > 0 ? sinceKill : longest,
        failedWrites);
  }

  /** Counts a failed write, unless its show has accepted a write since the kill. */
  Outage writeFailed(String show) {
    return state == State.ONGOING && waiting.contains(show)
        ? new Outage(state, probed, waiting, longest, failedWrites + 1)
        : this;
  }

  /** Marks the outage as unfinished, unless it has already ended. */
  Outage probeStopped(Duration sinceKill) {
    return state == State.ONGOING
        ? new Outage(State.UNFINISHED, probed, waiting, sinceKill, failedWrites)
        : this;
  }

  /** The duration of the outage, which is {@code sinceKill} while the outage continues. */
  Duration duration(Duration sinceKill) {
    return state == State.ONGOING ? sinceKill : longest;
  }
}
