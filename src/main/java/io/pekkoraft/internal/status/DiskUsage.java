package io.pekkoraft.internal.status;

import io.pekkoraft.internal.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.files.DirectorySize;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.scrub.ScrubStatus;
import java.io.File;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/** Measures the data directory of this node. */
final class DiskUsage {
  private DiskUsage() {}

  /** Empty if there is no data directory. Blocks. */
  static Optional<Disk> of(ActorSystem<?> system) {
    var directory = new File(DataDirectory.of(system));
    return directory.isDirectory()
        ? Optional.of(
            new Disk(
                DirectorySize.of(directory),
                NodeStore.ifUsed(system).map(NodeStore::retainedBytes).orElse(0L),
                directory.getUsableSpace(),
                directory.getTotalSpace(),
                NodeStore.ifUsed(system).filter(NodeStore::isDiskFull).isPresent(),
                ScrubStatus.get(system).damage(),
                ScrubStatus.get(system).outvoted()))
        : Optional.empty();
  }
}
