package io.pekkoraft.tool.migration;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.common.files.ChecksummedFile;
import io.pekkoraft.internal.common.files.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the earlier runs of an import have copied, in a file of the copying node. Invariant: the
 * event store holds exactly the rows of each fingerprint. Without the file, everything is copied
 * again.
 *
 * @param mark is in the event store while the import is unfinished: see {@link RaftStorage#mark}
 * @param source see {@link JdbcSource#identity}
 * @param finishedAt the last offsets of the groups when the import finished; otherwise empty
 */
record ImportLog(
    String mark, String source, List<Long> finishedAt, Map<String, Fingerprint> copied) {
  private static final ObjectMapper JSON = new ObjectMapper();

  static Optional<ImportLog> read(Path file) {
    try {
      var text = new ChecksummedFile(file).read();
      return text.isEmpty()
          ? Optional.empty()
          : Optional.of(JSON.readValue(text.get(), ImportLog.class));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "["
              + file
              + "] can't be read: "
              + e.getMessage()
              + ". Delete it to copy everything again.",
          e);
    }
  }

  void write(Path file) {
    try {
      DataDirectory.create(file.getParent());
      new ChecksummedFile(file).write(JSON.writeValueAsString(this));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
