package io.pekkoraft.internal.status;

import io.pekkoraft.admin.ClusterStatus.Disk;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.scrub.ScrubStatus;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;

/** Measures the data directory of this node. */
final class DiskUsage {
  /** Deeper than any directory of the library; ends a cycle of symbolic links. */
  private static final int MAX_DEPTH = 8;

  private DiskUsage() {}

  /** Empty if there is no data directory. Blocks. */
  static Optional<Disk> of(ActorSystem<?> system) {
    var directory = new File(DataDirectory.of(system));
    return directory.isDirectory()
        ? Optional.of(
            new Disk(
                sizeOf(directory),
                NodeStore.ifUsed(system).map(NodeStore::retainedBytes).orElse(0L),
                directory.getUsableSpace(),
                directory.getTotalSpace(),
                NodeStore.ifUsed(system).filter(NodeStore::isDiskFull).isPresent(),
                ScrubStatus.get(system).damage(),
                ScrubStatus.get(system).outvoted()))
        : Optional.empty();
  }

  /** A file counts once, although a checkpoint has a hard link to it. */
  static long sizeOf(File directory) {
    return sizeOf(directory, 0, new HashSet<>());
  }

  private static long sizeOf(File file, int depth, Set<Object> seen) {
    var children = depth < MAX_DEPTH ? file.listFiles() : null;
    if (children != null) {
      return Arrays.stream(children).mapToLong(child -> sizeOf(child, depth + 1, seen)).sum();
    }
    try {
      var attributes = Files.readAttributes(file.toPath(), BasicFileAttributes.class);
      return attributes.fileKey() == null || seen.add(attributes.fileKey()) ? attributes.size() : 0;
    } catch (IOException deletedMeanwhile) {
      return 0;
    }
  }
}
