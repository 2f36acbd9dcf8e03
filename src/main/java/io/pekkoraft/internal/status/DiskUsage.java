package io.pekkoraft.internal.status;

import io.pekkoraft.admin.ClusterStatus.Disk;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.scrub.ScrubStatus;
import java.io.File;
import java.util.Arrays;
import java.util.Optional;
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
                sizeOf(directory, 0),
                directory.getUsableSpace(),
                directory.getTotalSpace(),
                NodeStore.ifUsed(system).filter(NodeStore::isDiskFull).isPresent(),
                ScrubStatus.get(system).damage(),
                ScrubStatus.get(system).outvoted()))
        : Optional.empty();
  }

  /** A file that is deleted meanwhile counts as empty. */
  private static long sizeOf(File file, int depth) {
    var children = depth < MAX_DEPTH ? file.listFiles() : null;
    return children == null
        ? file.length()
        : Arrays.stream(children).mapToLong(child -> sizeOf(child, depth + 1)).sum();
  }
}
