package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectorySize;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import java.io.File;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Measures the size of this node's {@linkplain DataDirectory data directory} and the free space on
 * its disk, for the cluster status.
 */
final class DiskUsage {
  private DiskUsage() {}

  /**
   * Returns the disk usage of this node, or empty if the node has no data directory. This method
   * blocks.
   */
  static Optional<Disk> of(ActorSystem<?> system) {
    var directory = new File(DataDirectory.of(system));
    if (!directory.isDirectory()) {
      return Optional.empty();
    }
    var size = DirectorySize.of(directory);
    var free = directory.getUsableSpace();
    var total = directory.getTotalSpace();
    return Optional.of(new Disk(size, 0, free, total, false, List.of(), List.of()));
  }
}
