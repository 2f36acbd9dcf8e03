package io.pekkoraft.internal.node.operator;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * Selects, by tag and by time range, the events that {@link EntityReader#findEvents} returns. A
 * filter is immutable, so its methods return modified copies.
 */
public final class EventFilter {
  final Optional<String> tag;
  final Instant since;
  final Instant until;

  private EventFilter(Optional<String> tag, Instant since, Instant until) {
    this.tag = tag;
    this.since = Objects.requireNonNull(since, "since must not be null");
    this.until = Objects.requireNonNull(until, "until must not be null");
    if (since.isAfter(until)) {
      throw new IllegalArgumentException("The range ends at " + until + ", before it begins.");
    }
  }

  /**
   * Returns a filter that selects the events of all entities in the namespace of the {@link
   * EntityReader}. A namespace is the set of persistence ids and tags of one tenant.
   */
  public static EventFilter all() {
    return new EventFilter(Optional.empty(), Instant.MIN, Instant.MAX);
  }

  /**
   * Returns a copy that selects only events with the given tag. The tag replaces any tag that was
   * set earlier.
   */
  public EventFilter withTag(String newTag) {
    return new EventFilter(Optional.of(newTag), since, until);
  }

  /**
   * Returns a copy that selects only events whose timestamp is at or after the given time.
   *
   * @throws IllegalArgumentException if the time is after the end of the filter's range
   */
  public EventFilter since(Instant time) {
    return new EventFilter(tag, time, until);
  }

  /**
   * Returns a copy that selects only events whose timestamp is before the given time.
   *
   * @throws IllegalArgumentException if the time is before the start of the filter's range
   */
  public EventFilter until(Instant time) {
    return new EventFilter(tag, since, time);
  }
}
