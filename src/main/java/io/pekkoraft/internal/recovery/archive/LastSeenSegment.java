package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.recovery.backup.NodeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A node's durable record of the last segment that it has read, and of its own name and path at
 * that time. It is the file {@code archive-mark} in the data directory.
 *
 * <p>The location alone can't answer two questions of the {@link OwnershipCheck}. An empty
 * directory may be a new archive or a missing mount; if a node has seen segment 42 there, it is not
 * new. A data directory may be the original or a clone; if {@code shop-0} wrote the record and
 * {@code staging-0} reads it, it is probably a clone. Thread-safe.
 */
final class LastSeenSegment {
  /** The location that is configured now. */
  private final String location;

  /** The node's name and path now. */
  private final Identity identity;

  private final Consumer<Saved> storage;

  /** The record on disk, which may be of another location or identity. Empty on a new node. */
  private volatile Optional<Saved> saved;

  /** How the node's identity compares with the saved one; {@code UNKNOWN} if none is saved. */
  enum IdentityMatch {
    UNKNOWN,
    SAME,
    OTHER
  }

  /**
   * Where a data directory is in use.
   *
   * @param names the configured name of the node, or else its address and its host name. One match
   *     suffices, because a rescheduled pod or container keeps only one of them
   * @param path the real path of the data directory
   */
  record Identity(List<String> names, String path) {
    boolean isSameAs(Identity other) {
      return path.equals(other.path) && !Collections.disjoint(names, other.names);
    }
  }

  record Saved(
      String location,
      @JsonProperty("home") Identity identity,
      @JsonProperty("mark") SegmentId segmentId) {}

  /**
   * @param storage makes a value durable
   */
  LastSeenSegment(
      String location, Identity identity, Optional<Saved> saved, Consumer<Saved> storage) {
    this.location = location;
    this.identity = identity;
    this.saved = saved;
    this.storage = storage;
  }

  /**
   * Blocks.
   *
   * @throws UncheckedIOException if the file can't be read
   */
  static LastSeenSegment in(String dataDirectory, String location, List<String> names) {
    var file = NodeFile.in(dataDirectory, "archive-mark", Saved.class);
    try {
      return new LastSeenSegment(
          location,
          new Identity(names, file.realDirectory()),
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
  Optional<SegmentId> segmentId() {
    return saved.filter(it -> it.location().equals(location)).map(Saved::segmentId);
  }

  String location() {
    return location;
  }

  IdentityMatch identityMatch() {
    return saved
        .map(it -> it.identity().isSameAs(identity) ? IdentityMatch.SAME : IdentityMatch.OTHER)
        .orElse(IdentityMatch.UNKNOWN);
  }

  /** Blocks until it is durable. */
  void advanceTo(SegmentId segmentId) {
    var next = new Saved(location, identity, segmentId);
    storage.accept(next);
    saved = Optional.of(next);
  }
}
