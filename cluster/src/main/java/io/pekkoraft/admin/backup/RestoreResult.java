package io.pekkoraft.admin.backup;

import io.pekkoraft.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * Describes the new cluster that a restore has created from a backup. Configure the nodes of the
 * cluster according to these values before you start them.
 */
@ApiMayChange
@DoNotInherit
public interface RestoreResult {
  /** The backup that was restored. */
  BackupInfo backup();

  /**
   * The number of event groups (the Raft groups among which the event store's entities are
   * divided), or 0 if there is no event store. If there is an event store, set {@code
   * pekko-raft.event-store.groups} to this number on all nodes.
   */
  int groups();

  /**
   * The value to configure for {@code pekko-raft.placement.replicas}, or 0 if the backed-up node
   * ran only plain groups (Raft groups whose members the application spawns itself).
   */
  int replicas();

  /**
   * True if the nodes must run on Pekko Cluster, and false if they must run without Pekko Cluster.
   * If the backed-up node ran only Raft groups that the application spawns itself, the result is
   * false, and the nodes may run either way.
   */
  boolean cluster();

  /**
   * The peers (members) of each plain group, by group name. A plain group is a Raft group whose
   * peers the application spawns itself.
   *
   * <p>The restore has written one data directory for each node. The peers are listed in the order
   * in which these directories were passed to {@link RestoreTarget#of}, so spawn the first peer on
   * the node with the first directory, and so on. If there is only one directory, it contains all
   * peers.
   */
  Map<String, List<PeerId>> peers();

  /**
   * The time of the restored state of each machine group (a Raft group that {@code ClusterRaft}
   * runs), by group name. The archive (the continuous backup) stores only snapshots of a machine
   * group. After a restore from the archive, this time may therefore be earlier than the time to
   * which the event store was restored. The setting {@code pekko-raft.archive.machine-interval}
   * determines how often the archive receives a snapshot of a group whose state has changed.
   */
  Map<String, Instant> machineGroups();

  /**
   * The names of the machine groups (Raft groups that {@code ClusterRaft} runs) that existed, but
   * could not be restored because the archive has no usable snapshot of them. {@code
   * ClusterRaft.init} creates these groups again, without data. Each of them was named in {@link
   * RestoreTarget#withoutGroups}.
   */
  List<String> missingMachineGroups();
}
