package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.backup.NodeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What a node remembers of the archive across restarts. An empty location may be a new archive or a
 * missing mount, and a data directory may be the original or a copy: only this memory can tell.
 * Thread-safe.
 */
final class Bookmark {
  private final String location;
  private final Home home;
  private final Consumer<Saved> storage;
  private volatile Optional<Saved> saved;

  /** Where the node's data directory is, compared with when it last saw the archive advance. */
  enum Place {
    UNKNOWN,
    SAME,
    OTHER
  }

  /**
   * @param names the configured name of the node. Without one, its address and its host name, of
   *     which a rescheduled pod or container keeps one
   * @param path of the data directory
   */
  record Home(List<String> names, String path) {
    boolean isSameAs(Home other) {
      return path.equals(other.path) && !Collections.disjoint(names, other.names);
    }
  }

  record Saved(String location, Home home, Mark mark) {}

  /**
   * @param storage makes a value durable
   */
  Bookmark(String location, Home home, Optional<Saved> saved, Consumer<Saved> storage) {
    this.location = location;
    this.home = home;
    this.saved = saved;
    this.storage = storage;
  }

  /**
   * Blocks.
   *
   * @throws UncheckedIOException if the file can't be read
   */
  static Bookmark in(String dataDirectory, String location, List<String> names) {
    var file = NodeFile.in(dataDirectory, "archive-mark", Saved.class);
    try {
      return new Bookmark(
          location,
          new Home(names, file.realDirectory()),
          file.read(),
          saved -> write(file, saved));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "This node can't read its record of the archive: "
              + e.getMessage()
              + ". If this is the original cluster, and the location is sound, delete ["
              + file
              + "].",
          e);
    }
  }

  private static void write(NodeFile<Saved> file, Saved saved) {
    try {
      file.write(saved);
    } catch (IOException e) {
      throw new UncheckedIOException("[" + file + "] can't be written: " + e, e);
    }
  }

  /** Empty if the node has seen no segment at the location that is set now. */
  Optional<Mark> mark() {
    return saved.filter(it -> it.location().equals(location)).map(Saved::mark);
  }

  String location() {
    return location;
  }

  Place place() {
    return saved
        .map(it -> it.home().isSameAs(home) ? Place.SAME : Place.OTHER)
        .orElse(Place.UNKNOWN);
  }

  /** Blocks until it is durable. */
  void advanceTo(Mark mark) {
    var next = new Saved(location, home, mark);
    storage.accept(next);
    saved = Optional.of(next);
  }
}
