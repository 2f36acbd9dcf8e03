package io.pekkoraft.internal.cluster.placement.node;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.pekkoraft.internal.cluster.placement.node.PlacementStorage.Saved;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Implements {@link PlacementStorage} with two files in a subdirectory of the node's data
 * directory. One file contains the id of the data directory, and the other contains the last
 * placement table that the node has adopted. That table records which data directories hold the
 * replicas of each Raft group. Each file is a {@link ChecksummedFile}.
 */
public final class PlacementFiles implements PlacementStorage {
  private static final String DATA_DIR_ID_FILE = "data-dir-id";
  private static final String PLACEMENT_FILE = "placement";
  private static final String CHECK_DISK = ". Check the disk and the permissions.";

  /**
   * The JSON mapper for the saved placement. It ignores unknown fields, because a newer release of
   * the library may have added fields.
   */
  private static final ObjectMapper JSON =
      new ObjectMapper()
          .registerModule(new Jdk8Module())
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private final Path directory;

  private PlacementFiles(Path directory) {
    this.directory = directory;
  }

  /**
   * Opens the placement files in the given directory.
   *
   * @param directory a subdirectory of the data directory. It is created if it does not exist
   * @throws IllegalStateException if the data directory has an unsupported format, or is marked as
   *     belonging to an application that runs without a cluster
   * @throws UncheckedIOException if the directory cannot be created
   */
  public static PlacementFiles in(String directory) {
    try {
      var path = Path.of(directory).toAbsolutePath();
      FormatMarker.claim(path.getParent(), FormatMarker.Mode.CLUSTER);
      DataDirectory.create(path);
      return new PlacementFiles(path);
    } catch (IOException e) {
      throw new UncheckedIOException("Can't use directory " + directory + ": " + e + CHECK_DISK, e);
    }
  }

  /**
   * Returns the id of this data directory. If the directory has no id yet, this method creates and
   * saves a random id.
   *
   * @throws UncheckedIOException if the file cannot be read or written
   * @throws IllegalStateException if the file is corrupt
   */
  @Override
  public String id() {
    var file = directory.resolve(DATA_DIR_ID_FILE);
    if (read(file).isEmpty()) {
      writeAtomically(file, UUID.randomUUID().toString());
    }
    return read(file).orElseThrow();
  }

  /**
   * Sets the id of this data directory. A restore from a backup uses this method to give each new
   * directory the id by which the other nodes know it.
   */
  public void assignId(String id) {
    writeAtomically(directory.resolve(DATA_DIR_ID_FILE), id);
  }

  /**
   * Reads the placement that {@link #save} wrote last.
   *
   * @return the saved placement, or empty if nothing has been saved
   * @throws UncheckedIOException if the file cannot be read
   * @throws IllegalStateException if the file is corrupt
   */
  @Override
  public Optional<Saved> saved() {
    var file = directory.resolve(PLACEMENT_FILE);
    return read(file)
        .map(text -> {
          try {

            return JSON.readValue(text, Saved.class);
          } catch (JsonProcessingException e) {
            throw damaged(file, e.getOriginalMessage());
          }
        });
  }

  /**
   * Replaces the saved placement. The method first raises the data directory's {@link FormatMarker}
   * to the table's format version, so that a release that does not support that version rejects the
   * directory.
   *
   * @throws UncheckedIOException if the file cannot be written
   */
  @Override
  public void save(Saved next) {
    FormatMarker.raise(directory.getParent(), next.table().formatVersion());
    try {
      writeAtomically(directory.resolve(PLACEMENT_FILE), JSON.writeValueAsString(next));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("Can't serialize the placement table: " + e.getMessage(), e);
    }
  }

  private static IllegalStateException damaged(Path file, String reason) {
    return new IllegalStateException(
        file
            + " is damaged ("
            + reason
            + "). If the other nodes work, start this node with an empty data directory; it then"
            + " receives new replicas from them. Otherwise restore a backup on all nodes.");
  }

  private static Optional<String> read(Path file) {
    try {
      return new ChecksummedFile(file).read();
    } catch (ChecksummedFile.Damaged e) {
      throw damaged(file, "its checksum is wrong or missing");
    } catch (IOException e) {
      throw new UncheckedIOException("Can't read " + file + ": " + e + CHECK_DISK, e);
    }
  }

  private static void writeAtomically(Path file, String text) {
    try {
      new ChecksummedFile(file).write(text);
    } catch (IOException e) {
      throw new UncheckedIOException("Can't write " + file + ": " + e + CHECK_DISK, e);
    }
  }

  /**
   * Returns true if the given directory contains a saved placement table. The check creates no
   * files or directories.
   */
  public static boolean hasTable(String directory) {
    return Files.exists(Path.of(directory, PLACEMENT_FILE));
  }
}
