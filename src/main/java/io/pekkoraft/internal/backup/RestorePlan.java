package io.pekkoraft.internal.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.common.values.RestoreResultValue;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Completes a {@link RestoreTarget} with the defaults of a backup, and checks that they fit. */
final class RestorePlan {

  private static final int REPLICAS_OF_FIRST_CLUSTER = 3;

  private RestorePlan() {}

  /**
   * @throws BackupException if the target does not suit the backup
   */
  static RestoreResult of(
      BackupManifest manifest, BackupInfo backup, SavedMachines machines, RestoreTarget target) {
    var peers = new TreeMap<String, List<PeerId>>();
    manifest.plainGroups().forEach(group -> peers.put(group.name(), peersOf(group, target)));
    require(
        !peers.isEmpty() || target.peers().isEmpty(),
        "The backup has no plain groups, so no peers can be set.");
    if (manifest.eventGroups() == 0) {
      require(
          target.replicas().isEmpty(),
          "The backup has no event store, so no number of replicas can be set.");
      return new RestoreResultValue(backup, 0, 0, false, peers, Map.of(), List.of());
    }
    var nodes = target.directories().size();
    boolean isCluster = target.cluster().orElse(nodes > 1 || manifest.cluster());
    require(isCluster || nodes == 1, "Without a cluster, there is only one data directory.");

    var maxReplicas = Math.min(nodes, PlacementRules.MAX_REPLICAS);
    var usual = manifest.cluster() ? manifest.replicas() : REPLICAS_OF_FIRST_CLUSTER;
    int replicas = target.replicas().orElse(Math.min(usual, maxReplicas));
    require(
        replicas >= 1 && replicas <= maxReplicas,
        "The number of replicas must be from 1 to " + maxReplicas + ", but was " + replicas + ".");
    return new RestoreResultValue(
        backup,
        backup.eventGroups(),
        replicas,
        isCluster,
        peers,
        machines.times(),
        machines.missing());
  }

  private static List<PeerId> peersOf(BackupManifest.PlainGroup group, RestoreTarget target) {
    var isGiven = !target.peers().isEmpty();
    var peers = isGiven ? target.peers() : group.voters().stream().map(PeerId::of).toList();
    var nodes = target.directories().size();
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
        "The peers must differ, and be at most " + Configuration.MAX_PEERS + ".");
    return peers;
  }

  static void require(boolean condition, String problem) {
    if (!condition) {
      throw new BackupException(BackupException.Reason.REFUSED, problem + " Nothing was changed.");
    }
  }
}
