package io.pekkoraft;

import java.util.List;
import java.util.Objects;

/**
 * The values that one command has published with {@link Effect.Builder#thenPublish}. They arrive
 * together, so a subscriber that resumes after {@link #index} never gets half of a command.
 *
 * @param index the log index of the command
 * @param values those of the command's values that have the subscriber's type, in the order in
 *     which they were published; a subscriber gets no notification without values
 */
public record Notification<T>(LogIndex index, List<T> values) {
  public Notification {
    Objects.requireNonNull(index, "index must not be null");
    values = List.copyOf(Objects.requireNonNull(values, "values must not be null"));
  }
}
