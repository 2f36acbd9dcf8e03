package io.pekkoraft.testkit;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Counts the faults and events of simulated runs, so that a test can check which situations the
 * runs have covered. For example, a test with random faults can assert that some peer has installed
 * a snapshot.
 *
 * <p>{@link Simulation.Run#coverage()} returns the counts of one run, and {@link #add} sums the
 * counts of several runs. This class is not thread-safe.
 */
public final class Coverage {
  private final SortedMap<Kind, SortedMap<String, Long>> counts = new TreeMap<>();

  /** The category of a counted event. */
  public enum Kind {
    /** {@link Chaos} has injected a fault. Faults that a test injects itself are not counted. */
    FAULT,
    /**
     * A peer has changed its role, for example from follower to candidate, or has a new term or
     * leader.
     */
    TRANSITION,
    /**
     * A peer has taken, sent or installed a snapshot. This kind also counts the cases in which a
     * leader sends old log entries that it has already discarded from its log after a snapshot, but
     * that are still on its disk.
     */
    SNAPSHOT,
    /**
     * A client's request has reached its final outcome. The event is named after the {@link
     * Request.Outcome}.
     */
    REQUEST,
    /**
     * A command of a client with a session has reached a peer, either for the first time or again,
     * or a peer has answered such a client with an error.
     */
    SESSION
  }

  void count(Kind kind, String event) {
    count(kind, event, 1);
  }

  void count(Kind kind, String event, long times) {
    counts.computeIfAbsent(kind, k -> new TreeMap<>()).merge(event, times, Long::sum);
  }

  /** Adds the counts of {@code other}, which usually come from another run, to this object. */
  public void add(Coverage other) {
    other.counts.forEach(
        (kind, counted) -> counted.forEach((event, times) -> count(kind, event, times)));
  }

  /**
   * Returns how often each event of the given kind has occurred, keyed by the name of the event.
   */
  public SortedMap<String, Long> of(Kind kind) {
    return Collections.unmodifiableSortedMap(counts.getOrDefault(kind, new TreeMap<>()));
  }

  /**
   * Returns a one-line summary with the number of faults that {@link Chaos} has injected and the
   * number of distinct role transitions.
   */
  public String summary() {
    var faults = of(Kind.FAULT).values().stream().mapToLong(Long::longValue).sum();
    return faults + " faults, " + of(Kind.TRANSITION).size() + " kinds of transitions";
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Coverage coverage && coverage.counts.equals(counts);
  }

  @Override
  public int hashCode() {
    return counts.hashCode();
  }

  /** Returns all counts as text, with one line for each kind of event that has occurred. */
  @Override
  public String toString() {
    return counts.entrySet().stream()
        .map(kind -> kind.getKey() + " " + kind.getValue())
        .collect(Collectors.joining("\n"));
  }
}
