package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.serialization.RaftSerializer;
import io.pekkoraft.internal.core.raft.wal.ReadOnlyWal;
import java.io.IOException;

/**
 * Receives the journal events of one peer (such as the changes of its term, vote and log) when the
 * command-line tool reads the data directory of a stopped node. The events are deserialized without
 * an actor system and passed to {@link #apply}. An event that cannot be deserialized or applied is
 * reported to {@link #damage}.
 */
interface PeerEventListener extends ReadOnlyWal.Listener {
  /**
   * Processes the next deserialized event.
   *
   * @throws IllegalStateException if the event contradicts earlier events. The exception is
   *     reported as damage
   */
  void apply(PeerEvent event);

  @Override
  default void event(ReadOnlyWal.Event stored) {
    try {
      apply(read(stored.manifest(), stored.bytes()));
    } catch (IllegalArgumentException | IllegalStateException e) {
      damage("event " + stored.sequenceNr() + ": " + e.getMessage());
    }
  }

  /**
   * Deserializes an event that {@link RaftSerializer} has written.
   *
   * @throws IllegalArgumentException if the manifest is unknown or the bytes are malformed
   */
  private static PeerEvent read(String manifest, byte[] bytes) {
    var type = RaftSerializer.typeOf(manifest);
    if (type == null || !PeerEvent.class.isAssignableFrom(type)) {
      throw new IllegalArgumentException(
          "unknown journal event: \""
              + PrintableText.line(manifest)
              + "\". A newer version of Pekko Raft may have written it. In that case the journal is"
              + " not damaged: read it with that version");
    }
    try {
      return (PeerEvent) RaftSerializer.read(bytes, type);
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException("malformed " + manifest + ": " + e, e);
    }
  }
}
