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
 * A node's durable record of the last segment (an uploaded object with a range of writes) that the
 * node has confirmed as stored in the backup archive, together with the node's name and data
 * directory path at that time. The record is stored in the file {@code archive-mark} in the data
 * directory, which holds the node's stored data.
 *
 * <p>The {@link OwnershipCheck}, which verifies that an archive belongs to this cluster, uses the
 * record to answer two questions that the archive's contents cannot answer:
 *
 * <ul>
 *   <li>If the archive's directory is empty, is the archive new, or is a mount missing? If a node
 *       has seen segment 42 there, the archive is not new.
 *   <li>Is this data directory the original, or a clone? If the node {@code shop-0} wrote the
 *       record and {@code staging-0} reads it, the directory is probably a clone.
 * </ul>
 *
 * This class is thread-safe.
 */
final class LastSeenSegment {
  /** The archive location that is currently configured. */
  private final String location;

  /** The node's current name and data directory path. */
  private final Identity identity;

  private final Consumer<Saved> storage;

  /**
   * The record on disk, which may have been written for another location or identity. Empty if the
   * node has not saved a record yet.
   */
  private volatile Optional<Saved> saved;

  /**
   * The result of comparing the node's current identity with the saved identity. The result is
   * {@code UNKNOWN} if no record has been saved.
   */
  enum IdentityMatch {
    UNKNOWN,
    SAME,
    OTHER
  }

  /**
   * Identifies the node and the path at which a data directory is in use. Two identities are the
   * same if their paths are equal and they have at least one name in common.
   *
   * @param names the configured name of the node, which may be empty. A Pekko Cluster node without
   *     a configured name uses its address and its host name instead. One of these two may change
   *     when a pod or container is rescheduled
   * @param path the real path of the data directory, with symbolic links resolved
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
   * Creates an instance from a record that has already been read.
   *
   * @param storage writes a new record durably
   */
  LastSeenSegment(
      String location, Identity identity, Optional<Saved> saved, Consumer<Saved> storage) {
    this.location = location;
    this.identity = identity;
    this.saved = saved;
    this.storage = storage;
  }

  /**
   * Loads the record from a data directory. This method blocks.
   *
   * @throws UncheckedIOException if the file cannot be read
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
          "This node can't read its record of the last archive segment that it has seen: "
              + e.getMessage()
              + ". If this is the original cluster rather than a copy of its disks, and the archive"
              + " location is mounted and intact, delete ["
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

  /**
   * Returns the last segment that the node has seen, or empty if the node has no record for the
   * currently configured location.
   */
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

  /**
   * Records {@code segmentId} as the last segment that the node has seen. Blocks until the record
   * is durable.
   */
  void advanceTo(SegmentId segmentId) {
    var next = new Saved(location, identity, segmentId);
    storage.accept(next);
    saved = Optional.of(next);
  }
}
