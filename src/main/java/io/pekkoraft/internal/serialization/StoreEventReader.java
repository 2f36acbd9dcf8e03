package io.pekkoraft.internal.serialization;

import io.pekkoraft.internal.storage.StoreEvent;
import io.pekkoraft.internal.util.PrintableText;
import java.io.IOException;

/** Reads the events of a peer's journal without an actor system. */
public final class StoreEventReader {
  private StoreEventReader() {}

  /**
   * Reads an event that {@link RaftSerializer} has written.
   *
   * @throws IllegalArgumentException if the manifest is unknown or the bytes are malformed
   */
  public static StoreEvent read(String manifest, byte[] bytes) {
    var type = RaftSerializer.typeOf(manifest);
    if (type == null || !StoreEvent.class.isAssignableFrom(type)) {
      throw new IllegalArgumentException(
          "unknown journal event: \""
              + PrintableText.line(manifest)
              + "\". A newer version of Pekko Raft may have written it. In that case the journal is"
              + " not damaged: read it with that version");
    }
    try {
      return (StoreEvent) RaftSerializer.read(bytes, type);
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException("malformed " + manifest + ": " + e, e);
    }
  }
}
