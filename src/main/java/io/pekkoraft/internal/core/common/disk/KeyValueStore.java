package io.pekkoraft.internal.core.common.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The library's side of an application's {@code DiskStore}, which documents the methods. Every
 * failure of the store is an {@link IOException} here.
 */
public interface KeyValueStore extends AutoCloseable {
  /** Opens or creates the store in a directory. */
  @FunctionalInterface
  interface Opener {
    KeyValueStore open(Path directory) throws IOException;
  }

  /** The content of the store at one moment. */
  interface View extends AutoCloseable {
    byte @Nullable [] get(byte[] key) throws IOException;

    void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) throws IOException;

    @Override
    void close() throws IOException;
  }

  View view() throws IOException;

  void write(List<Map.Entry<byte[], byte @Nullable []>> changes) throws IOException;

  void sync() throws IOException;

  @Override
  void close() throws IOException;
}
