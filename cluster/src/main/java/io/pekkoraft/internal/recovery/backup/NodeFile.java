package io.pekkoraft.internal.recovery.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A small checksummed file that stores one value as JSON, such as the description of the last
 * backup. The file is normally in a node's data directory (the setting {@code
 * pekko-raft.data-dir}). The methods perform blocking I/O.
 */
public record NodeFile<T>(ChecksummedFile file, Class<T> type) {
  public static <T> NodeFile<T> in(String dataDirectory, String name, Class<T> type) {
    return new NodeFile<>(new ChecksummedFile(Path.of(dataDirectory, name)), type);
  }

  /** Returns the stored value, or empty if the file does not exist. */
  public Optional<T> read() throws IOException {
    try {
      return file.read().map(text -> RecordJson.read(text.getBytes(UTF_8), type));
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  public void write(T value) throws IOException {
    file.write(RecordJson.tree(value).toString());
  }

  /**
   * Returns the absolute path of the directory that contains the file, with symbolic links
   * resolved.
   */
  public String realDirectory() throws IOException {
    return file.path().toAbsolutePath().getParent().toRealPath().toString();
  }

  @Override
  public String toString() {
    return file.path().toString();
  }
}
