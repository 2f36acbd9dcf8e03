package io.pekkoraft.internal.sharding.placement;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.files.ChecksummedFile;
import io.pekkoraft.internal.files.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The files that a node keeps beside its journal: the id of its store, and the placement table as
 * the node last knew it. Each is a {@link ChecksummedFile}.
 */
final class StoreFiles {
  private static final String STORE_ID_FILE = "store-id";
  private static final String PLACEMENT_FILE = "placement";
  private static final String CHECK_DISK = ". Check the disk and the permissions.";

  /** Ignores unknown fields, because a newer version of the library may have added some. */
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private final Path directory;

  /**
   * The placement as the node last knew it.
   *
   * @param removed the peers that no longer belong on this store, but whose data may still exist.
   *     Each name consists of the group and the store's number, such as {@code entities-0/3}
   */
  record Saved(PlacementTable table, SortedSet<String> removed) {
    Saved {
      removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
    }
  }

  private StoreFiles(Path directory) {
    this.directory = directory;
  }

  /**
   * @param directory created if it does not exist
   * @throws UncheckedIOException when the directory can't be created
   */
  static StoreFiles in(String directory) {
    try {
      var path = Path.of(directory);
      DataDirectory.create(path);
      return new StoreFiles(path);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Can't create directory " + directory + ": " + e + CHECK_DISK, e);
    }
  }

  /**
   * The id of this store. If the store has no id yet, this method creates and saves one.
   *
   * @throws UncheckedIOException when the file can't be read or written
   * @throws IllegalStateException when the file is damaged
   */
  String id() {
    var file = directory.resolve(STORE_ID_FILE);
    if (read(file).isEmpty()) {
      writeAtomically(file, UUID.randomUUID().toString());
    }
    return read(file).orElseThrow();
  }

  /**
   * Reads the placement that {@link #save} has written last.
   *
   * @return empty when nothing was saved
   * @throws UncheckedIOException when the file can't be read
   * @throws IllegalStateException when the file is damaged
   */
  Optional<Saved> saved() {
    var file = directory.resolve(PLACEMENT_FILE);
    return read(file)
        .map(
            text -> {
              try {
                if (JSON.readTree(text).path("table").has("types")) {
                  throw earlierFormat(file.toString());
                }
                return JSON.readValue(text, Saved.class);
              } catch (JsonProcessingException e) {
                throw damaged(file, e.getOriginalMessage());
              }
            });
  }

  /**
   * Replaces the saved placement.
   *
   * @throws UncheckedIOException when the file can't be written
   */
  void save(Saved next) {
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

  static IllegalStateException earlierFormat(String data) {
    return new IllegalStateException(
        data
            + " was written by an earlier version, in which each entity type had its own groups."
            + " This version can't read these entities. Run the earlier version, or start all nodes"
            + " with empty data directories.");
  }
}
