package io.pekkoraft.internal.core.common.files;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The content of the file {@code format}, which records the {@linkplain FormatVersions format
 * version} of a node's {@linkplain DataDirectory data directory} and whether the directory belongs
 * to a cluster node or to a single JVM. The marker keeps a node from using data that it would
 * misread, for example after a rollback to a release that does not support the directory's format.
 *
 * <p>The file is written before the {@linkplain #DATA data files}, and is checked before they are
 * read. The methods block, and throw an {@link UncheckedIOException} if the disk fails.
 *
 * @param mode whether the directory belongs to a cluster node or to a single JVM, or null until
 *     {@link #claim(Path, Mode)} has recorded that
 * @param unused true from the creation of the directory until {@link #raise} records that it has
 *     data of some version. Until then, a rollback has nothing to lose; see {@link NodeFormat}
 */
public record FormatMarker(
    int version,
    @Nullable Mode mode,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean unused) {
  public static final String FILE = "format";

  /**
   * A glob for the names of the files and subdirectories that show that a directory contains data:
   * the files of the write-ahead log, of the event store (the replicated journal) and of the
   * placement layer, which decides which nodes hold the replicas of each Raft group.
   */
  private static final String DATA = "{journal.manifest,*.segment,state,placement}";

  /**
   * The mapper for the marker file. It tolerates unknown properties and enum values, so that a
   * marker from a newer release can be parsed and then rejected because of its version.
   */
  private static final ObjectMapper JSON =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL);

  /**
   * Whether a data directory belongs to a node of a Pekko Cluster, or to an event store (the
   * replicated journal) that runs in a single JVM. The Raft peers have different ids in the two
   * modes, so a node in one mode would not see the data that was written in the other mode.
   */
  public enum Mode {
    ONE_JVM(
        "was written without Pekko Cluster, but this node runs on one. Nothing was changed. Convert"
            + " its data with `pekko-raft journal to-cluster`, or use an empty directory."),
    CLUSTER(
        "belongs to a node of a Pekko Cluster, but this node runs without one. Nothing was changed."
            + " Write include classpath(\"pekko-raft\") in this node's configuration, or"
            + " classpath(\"pekko-raft-cluster\") if the cluster has no journal. To leave the"
            + " cluster, restore a backup with `pekko-raft backup restore --no-cluster --groups"
            + " 1`.");

    private final String refusal;

    Mode(String refusal) {
      this.refusal = refusal;
    }
  }

  /**
   * Checks that this version of the library supports the format of a data directory. Does not
   * modify the directory.
   *
   * @return the directory's marker, or empty if the directory does not exist or has neither a
   *     marker nor data
   * @throws IllegalStateException if the format version is not supported, if the marker is corrupt,
   *     or if the directory has {@linkplain #DATA data} but no marker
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
                + " has data, but no file `format`, so it is an incomplete copy. Nothing was"
                + " changed. Use a complete copy, or an empty directory.");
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

  /**
   * Like {@link #check}, but also prepares the directory for writing. Creates the directory and its
   * marker if they are missing, and raises the recorded format version if it is lower than the
   * oldest version that this release writes.
   */
  public static synchronized void checkOrCreate(Path directory) {
    var oldest = FormatVersions.SUPPORTED.oldest();
    var found = check(directory);
    if (found.isEmpty()) {
      new FormatMarker(oldest, null, true).writeTo(directory);
    } else if (found.get().version() < oldest) {
      raise(directory, oldest);
    }
  }

  /**
   * Like {@link #checkOrCreate}, and also durably raises the recorded format version to {@code
   * atLeast} if it is lower. The directory is no longer {@link #unused} afterwards.
   */
  public static synchronized void raise(Path directory, int atLeast) {
    var found = check(directory);
    var stored = found.map(FormatMarker::version).orElse(0);
    var version = FormatVersions.SUPPORTED.writtenAfter(Math.max(stored, atLeast));
    var raised = new FormatMarker(version, found.map(FormatMarker::mode).orElse(null), false);
    if (!found.equals(Optional.of(raised))) {
      raised.writeTo(directory);
    }
  }

  /**
   * Checks a data directory like {@link #check}, and durably records its mode if no mode has been
   * recorded yet. Creates the directory and its marker if they are missing.
   *
   * @throws IllegalStateException if the other mode is recorded for the directory
   */
  public static synchronized void claim(Path directory, Mode mode) {
    var found = check(directory);
    var recorded = found.map(FormatMarker::mode);
    var actual = recorded.orElse(mode);
    if (actual != mode) {
      throw new IllegalStateException("The data directory [" + directory + "] " + actual.refusal);
    }
    if (recorded.isEmpty()) {
      int version = found.map(FormatMarker::version).orElse(FormatVersions.SUPPORTED.oldest());
      new FormatMarker(version, mode, found.map(FormatMarker::unused).orElse(true))
          .writeTo(directory);
    }
  }

  public static void claim(String directory, Mode mode) {
    claim(Path.of(directory).toAbsolutePath(), mode);
  }

  /**
   * Returns true if the directory's marker shows that it belongs to an event store that runs
   * without a cluster.
   */
  public static boolean isOfOneJvm(Path directory) {
    return check(directory).filter(marker -> marker.mode() == Mode.ONE_JVM).isPresent();
  }

  private void writeTo(Path directory) {
    try {
      DataDirectory.create(directory);
      new ChecksummedFile(directory.resolve(FILE)).write(JSON.writeValueAsString(this));
    } catch (IOException e) {
      throw unusable(directory, e);
    }
  }

  /**
   * Like {@link #raise}, but does nothing if the directory has no marker, as is the case for a node
   * that keeps its data in memory.
   */
  public static void raiseIfMarked(String directory, int version) {
    if (exists(Path.of(directory))) {
      raise(Path.of(directory), version);
    }
  }

  static boolean exists(Path directory) {
    return Files.exists(directory.resolve(FILE));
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
