package io.pekkoraft.internal.node.operator;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** Selects the events that {@link EntityReader#findEvents} returns. Immutable. */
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

  /** Selects the events of all entities in the namespace. */
  public static EventFilter all() {
    return new EventFilter(Optional.empty(), Instant.MIN, Instant.MAX);
  }

  /** Selects only the events with this tag. It replaces an earlier tag. */
  public EventFilter withTag(String newTag) {
    return new EventFilter(Optional.of(newTag), since, until);
  }

  /**
   * Selects only the events whose timestamp is this time or later.
   *
   * @throws IllegalArgumentException if the range would end before it begins
   */
  public EventFilter since(Instant time) {
    return new EventFilter(tag, time, until);
  }

  /**
   * Selects only the events whose timestamp is before this time.
   *
   * @throws IllegalArgumentException if the range would end before it begins
   */
  public EventFilter until(Instant time) {
    return new EventFilter(tag, since, time);
  }
}
