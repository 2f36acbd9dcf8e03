package io.pekkoraft.internal.core.common.disk;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Implemented by the {@code SnapshotFormat} of a machine whose state is a {@link LayeredMap}. That
 * format writes the whole content. A peer uses this interface to write only a reference to its
 * store instead.
 *
 * @param <S> the state, which wraps the map
 */
public interface DiskFormat<S> extends KeyValueStore.Opener {
  /** Writes the part of a snapshot that stands for the map. */
  @FunctionalInterface
  interface MapWriter {
    void write(LayeredMap map, OutputStream out) throws IOException;
  }

  /** Reads the part of a snapshot that stands for the map. */
  @FunctionalInterface
  interface MapReader {
    LayeredMap read(InputStream in) throws IOException;
  }

  LayeredMap mapOf(S state);

  void write(S state, OutputStream out, MapWriter writer) throws IOException;

  S read(InputStream in, MapReader reader) throws IOException;
}
