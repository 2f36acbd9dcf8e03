package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.core.common.util.Slices;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * Determines the layout of a restored cluster. The {@link RestoreTarget} may leave options unset,
 * such as the number of replicas or of event groups (the Raft groups that store the data of Pekko
 * Persistence). This class fills in those options, usually from the backup. It also rejects
 * combinations that cannot work, such as more replicas than data directories. A data directory is
 * where one node stores its data.
 */
public final class RestorePlan {

  private static final int REPLICAS_OF_FIRST_CLUSTER = 3;

  private RestorePlan() {}

  /**
   * Returns the layout of the cluster that results from restoring {@code backup} with the options
   * in {@code target}.
   *
   * @param nodes the number of data directories of the new cluster
   * @throws BackupException if the options do not suit the backup, or the resulting layout is
   *     invalid
   */
  public static NewCluster.Shape shapeOf(BackupDirectory backup, RestoreTarget target, int nodes) {
    var manifest = backup.manifest();
    var peers = new TreeMap<String, List<PeerId>>();
    manifest.plainGroups().forEach(group -> peers.put(group.name(), peersOf(group, target, nodes)));
    require(
        !peers.isEmpty() || target.peers().isEmpty(),
        "The backup has no plain groups, so no peers can be set.");
    if (manifest.eventGroups() == 0 && manifest.replicas() == 0) {
      require(
          target.replicas().isEmpty() && target.groups().isEmpty(),
          "The backup has no event store, so no number of replicas or groups can be set.");
      return new NewCluster.Shape(0, 0, false, peers);
    }
    boolean isCluster = target.cluster().orElse(nodes > 1 || manifest.cluster());
    require(
        isCluster || nodes == 1,
        "A restore for a single JVM (--no-cluster) takes only one data directory.");

    var maxReplicas = Math.min(nodes, PlacementRules.MAX_REPLICAS);
    var usual = manifest.cluster() ? manifest.replicas() : REPLICAS_OF_FIRST_CLUSTER;
    int replicas = target.replicas().orElse(Math.min(usual, maxReplicas));
    require(
        replicas >= 1 && replicas <= maxReplicas,
        "The number of replicas must be from 1 to " + maxReplicas + ", but was " + replicas + ".");
    int groups = target.groups().orElse(manifest.eventGroups());
    if (groups == 0 && manifest.eventGroups() == 0) {
      require(
          isCluster,
          "The backup is of a cluster without the journal, and such a backup can't be restored for"
              + " a single JVM. Restore it with --cluster, or add the journal with --groups 1.");
      return new NewCluster.Shape(0, replicas, true, peers);
    }
    require(
        groups != 0,
        "The backup has the journal, and a cluster without event groups would lose its data."
            + " Restore it with at least one group, and include \"pekko-raft\" in the nodes'"
            + " application.conf.");
    require(
        groups >= 1 && groups <= Slices.COUNT,
        "The number of groups must be from 1 to " + Slices.COUNT + ", but was " + groups + ".");
    return new NewCluster.Shape(groups, replicas, isCluster, peers);
  }

  /**
   * Returns the zone of each data directory of the target. A zone is a set of nodes that may fail
   * together. If the target specifies no zones, each zone is the empty string.
   *
   * @throws BackupException if the target specifies zones, but not exactly one for each directory
   */
  public static List<String> zonesOf(RestoreTarget target) {
    var nodes = target.directories().size();
    var zones = target.zones().isEmpty() ? Collections.nCopies(nodes, "") : target.zones();
    require(zones.size() == nodes, "Name one zone for each data directory, or none.");
    return zones;
  }

  private static List<PeerId> peersOf(
      BackupManifest.PlainGroup group, RestoreTarget target, int nodes) {
    var isGiven = !target.peers().isEmpty();
    var peers = isGiven ? target.peers() : group.voters().stream().map(PeerId::of).toList();
    require(
        peers.size() == nodes || nodes == 1 && (isGiven || group.local()),
        "Group "
            + group.name()
            + " would have the peers "
            + peers
            + ", but the number of data directories is "
            + nodes
            + ". Name one peer for each directory (--peers).");
    require(
        Set.copyOf(peers).size() == peers.size() && peers.size() <= Configuration.MAX_PEERS,
        "The peer ids must be distinct, and their number must be at most "
            + Configuration.MAX_PEERS
            + ".");
    return peers;
  }

  /**
   * Rejects a restore with a {@link BackupException} if {@code condition} is false. The message
   * states that nothing was changed, so call this method only before the restore has changed
   * anything.
   */
  public static void require(boolean condition, String problem) {
    if (!condition) {
      throw new BackupException(BackupException.Reason.REFUSED, problem + " Nothing was changed.");
    }
  }
}
