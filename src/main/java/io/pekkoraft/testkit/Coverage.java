package io.pekkoraft.testkit;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Counts the faults and events of simulation runs, so that a test can check which situations the
 * runs have covered.
 */
public final class Coverage {
  private final SortedMap<Kind, SortedMap<String, Long>> counts = new TreeMap<>();

  /** The kind of an event. */
  public enum Kind {
    /** A fault is injected. */
    FAULT,
    /** A peer changes its role. */
    TRANSITION,
    /** A snapshot is taken, sent or installed. */
    SNAPSHOT,
    /** The outcome of a request. */
    REQUEST,
    /** A client with a session sends a request, sends it again, or receives an error. */
    SESSION
  }

  void count(Kind kind, String event) {
    count(kind, event, 1);
  }

  void count(Kind kind, String event, long times) {
    counts.computeIfAbsent(kind, k -> new TreeMap<>()).merge(event, times, Long::sum);
  }

  /** Adds the counts of another run. */
  public void add(Coverage other) {
    other.counts.forEach(
        (kind, counted) -> counted.forEach((event, times) -> count(kind, event, times)));
  }

  /** How often each event of this kind occurred. */
  public SortedMap<String, Long> of(Kind kind) {
    return Collections.unmodifiableSortedMap(counts.getOrDefault(kind, new TreeMap<>()));
  }

  /** One line with the number of faults and the number of distinct role transitions. */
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

  /** One line for each kind. */
  @Override
  public String toString() {
    return counts.entrySet().stream()
        .map(kind -> kind.getKey() + " " + kind.getValue())
        .collect(Collectors.joining("\n"));
  }
}
