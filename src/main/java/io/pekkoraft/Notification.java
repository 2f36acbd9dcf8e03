package io.pekkoraft;

import java.util.List;
import java.util.Objects;

/**
 * The values that one command has published with {@link Effect.Builder#thenPublish}, as a
 * subscriber receives them. The values of a command are delivered together, so a subscriber that
 * resumes after {@link #index} never receives only some of a command's values.
 *
 * @param index the log index of the command
 * @param values the published values that have the type requested by the subscriber, in the order
 *     in which they were published. If no value has that type, the subscriber receives no
 *     notification for the command
 */
public record Notification<T>(LogIndex index, List<T> values) {
  public Notification {
    Objects.requireNonNull(index, "index must not be null");
    values = List.copyOf(Objects.requireNonNull(values, "values must not be null"));
  }
}
