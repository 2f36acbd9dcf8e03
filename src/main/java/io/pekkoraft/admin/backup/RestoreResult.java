package io.pekkoraft.admin.backup;

import io.pekkoraft.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/** The cluster that a restore has founded. Configure its nodes accordingly. */
@ApiMayChange
@DoNotInherit
public interface RestoreResult {
  /** The backup that was restored. */
  BackupInfo backup();

  /** The number of event groups, which needs no setting; 0 without an event store. */
  int groups();

  /** The value for {@code pekko-raft.placement.replicas}; 0 if there are only plain groups. */
  int replicas();

  /** Whether the nodes must run on Pekko Cluster, or must run without it. */
  boolean cluster();

  /** The peers of each plain group by its name, in the order of the directories. */
  Map<String, List<PeerId>> peers();

  /**
   * The time of each machine group's state, by its name. From an archive, it may be earlier than
   * the event store's by {@code pekko-raft.archive.machine-interval}, or more if the group was
   * unavailable.
   */
  Map<String, Instant> machineGroups();

  /**
   * The machine groups that existed, but of which the archive has no snapshot. {@code
   * ClusterRaft.init} founds them anew, without data.
   */
  List<String> missingMachineGroups();
}
