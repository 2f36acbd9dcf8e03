package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectorySize;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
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
   * Returns the disk usage of this node, including any damage that has been found in the event
   * store's files, or empty if the node has no data directory. This method blocks.
   */
  static Optional<Disk> of(ActorSystem<?> system) {
    var directory = new File(DataDirectory.of(system));
    if (!directory.isDirectory()) {
      return Optional.empty();
    }
    var size = DirectorySize.of(directory);
    var free = directory.getUsableSpace();
    var total = directory.getTotalSpace();
    if (IncludedConfigs.isWithoutJournal(system.settings().config())) {
      return Optional.of(new Disk(size, 0, free, total, false, List.of(), List.of()));
    }
    return Optional.of(
        new Disk(
            size,
            NodeStore.ifUsed(system).map(NodeStore::retainedBytes).orElse(0L),
            free,
            total,
            NodeStore.ifUsed(system).filter(NodeStore::isDiskFull).isPresent(),
            ScrubStatus.get(system).damage(),
            ScrubStatus.get(system).outvoted()));
  }
}
