package io.pekkoraft.internal.entity.region;

import java.util.HashMap;
import java.util.Map;

/**
 * Tracks for each entity the commands that are in flight to another node. A later command that
 * would use a different {@link CommandStream} could overtake these commands, so it has to wait
 * until they are answered. Not thread-safe.
 */
final class InFlightCommands {
  private final Map<String, Sent> entities = new HashMap<>();

  private record Sent(long stream, int count) {}

  /**
   * Whether a command to the entity can be sent on this stream without overtaking an earlier one.
   */
  boolean allows(String persistenceId, long stream) {
    var sent = entities.get(persistenceId);
    return sent == null || sent.stream() == stream;
  }

  void sent(String persistenceId, long stream) {
    entities.merge(
        persistenceId, new Sent(stream, 1), (sent, ignored) -> new Sent(stream, sent.count() + 1));
  }

  /** Records that a command was answered, or that no reply will come. */
  void finished(String persistenceId) {
    entities.computeIfPresent(
        persistenceId,
        (id, sent) -> sent.count() == 1 ? null : new Sent(sent.stream(), sent.count() - 1));
  }
}
