package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.raft.persistence.PeerEvent;
import io.pekkoraft.internal.raft.serialization.RaftSerializer;
import java.io.IOException;

/** Reads the events of a peer's journal without an actor system. */
final class PeerEventReader {
  private PeerEventReader() {}

  /**
   * Reads an event that {@link RaftSerializer} has written.
   *
   * @throws IllegalArgumentException if the manifest is unknown or the bytes are malformed
   */
  static PeerEvent read(String manifest, byte[] bytes) {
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
