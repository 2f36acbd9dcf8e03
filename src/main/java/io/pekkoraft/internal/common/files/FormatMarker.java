package io.pekkoraft.internal.common.files;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.common.util.FormatVersions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The file that says which format version a data directory has. It is written before any data, and
 * checked before any other file is opened. The methods block, and throw an {@link
 * UncheckedIOException} if the disk fails.
 */
public record FormatMarker(int version) {
  public static final String FILE = "format";

  /** The WAL, the event store and the placement. */
  private static final String DATA = "{journal.manifest,*.segment,state,sharding}";

  /** A newer marker has to be read far enough to refuse it. */
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  /**
   * Checks that this build may use a directory. Changes nothing.
   *
   * @return empty if the directory is new
   * @throws IllegalStateException if the version is unknown or not supported
   */
  public static synchronized Optional<FormatMarker> check(Path directory) {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    var name = "The data directory [" + directory + "]";
    try {
      var text = new ChecksummedFile(directory.resolve(FILE)).read();
      if (text.isPresent()) {
        var marker = JSON.readValue(text.get(), FormatMarker.class);
        FormatVersions.SUPPORTED.require(name, marker.version());
        return Optional.of(marker);
      } else if (hasData(directory)) {
        throw new IllegalStateException(
            name
                + " has data, but no file `format`: it has format version 1, which this release of"
                + " Pekko Raft can't read, or it is an incomplete copy. Nothing was changed. Use"
                + " the release that wrote it, a complete copy, or an empty directory.");
      }
      return Optional.empty();
    } catch (ChecksummedFile.Damaged e) {
      throw new IllegalStateException(
          name
              + " has a damaged file `format`. Nothing was changed. Check the disk, and copy that"
              + " file from another node or from a restored backup.",
          e);
    } catch (IOException e) {
      throw unusable(directory, e);
    }
  }

  /** Like {@link #check}, but creates and marks a new directory. */
  public static void checkOrCreate(Path directory) {
    raise(directory, FormatVersions.SUPPORTED.oldest());
  }

  /** Like {@link #checkOrCreate}, and durably raises the version if it is lower. */
  public static synchronized void raise(Path directory, int version) {
    if (check(directory).filter(marker -> marker.version() >= version).isEmpty()) {
      try {
        DataDirectory.create(directory);
        new ChecksummedFile(directory.resolve(FILE))
            .write(JSON.writeValueAsString(new FormatMarker(version)));
      } catch (IOException e) {
        throw unusable(directory, e);
      }
    }
  }

  /** Like {@link #raise}, but does nothing for a node that keeps its data in memory. */
  public static void raiseIfMarked(String directory, int version) {
    if (Files.exists(Path.of(directory, FILE))) {
      raise(Path.of(directory), version);
    }
  }

  private static boolean hasData(Path directory) throws IOException {
    try (var data = Files.newDirectoryStream(directory, DATA)) {
      return data.iterator().hasNext();
    }
  }

  private static UncheckedIOException unusable(Path directory, IOException cause) {
    return new UncheckedIOException(
        "The directory ["
            + directory
            + "] cannot be used: "
            + cause
            + ". Check its permissions and the disk.",
        cause);
  }
}
