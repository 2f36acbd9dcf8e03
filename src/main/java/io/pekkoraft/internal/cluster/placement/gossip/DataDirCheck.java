package io.pekkoraft.internal.cluster.placement.gossip;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.actor.Address;

/**
 * Decides whether a node may run the replicas of its data directory. A directory can be copied, and
 * two nodes with the same journals could vote twice. A node at the address that the table has for
 * its directory opens it at once. A node at another address first looks for the original.
 */
public final class DataDirCheck {
  /** How long a node with a new address looks for another node with its data directory. */
  static final Duration SEARCH_TIME = Duration.ofSeconds(3);

  /** Orders the nodes of different tables; the nodes of the greater table keep running. */
  private static final Comparator<NodeReport> BY_CLUSTER_SIZE =
      Comparator.comparingInt((NodeReport node) -> node.presentDataDirs().size())
          .thenComparingInt(node -> node.table().expectedDataDirs());

  private DataDirCheck() {}

  /** The decision about the node's data directory. */
  public sealed interface Decision {
    /** The node opens the data directory, or keeps it open. */
    record Open() implements Decision {}

    /** The node leaves the data directory closed for now. */
    record Wait(String reason) implements Decision {}

    /** The node must not use the data directory. */
    record Refuse(String reason) implements Decision {}
  }

  /**
   * @param directory its own node must have a data directory
   * @param searched for how long the node has had a table
   * @param isConfigured whether an address belongs to a seed node or a member of the Pekko Cluster
   * @param oldest the oldest storing member of this node's Pekko Cluster, if it is known
   */
  public static Decision decide(
      NodeDirectory directory,
      Optional<PlacementTable> table,
      Duration searched,
      Predicate<Address> isConfigured,
      Optional<NodeReport> oldest) {
    var self = directory.self();
    var dataDir = self.dataDir().orElseThrow();
    if (table.filter(known -> known.isAbandoned(dataDir.id())).isPresent()) {
      return new Decision.Refuse(
          "Data directory "
              + dataDir.id()
              + " was given up by `pekko-raft recover`. Keep a copy of its data directory,"
              + " which may have lost writes, and start this node with an empty one.");
    }
    var hasSearched = searched.compareTo(SEARCH_TIME) >= 0;
    for (var other : directory.others()) {
      if (hasSearched && isConfigured.test(other.address()) && prevailsOver(other, self, oldest)) {
        return refuseAsForeign(self, other);
      }
    }
    var savedAddress =
        table.flatMap(known -> known.dataDirWithId(dataDir.id())).map(DataDir::address);
    if (savedAddress.equals(Optional.of(dataDir.address()))) {
      return new Decision.Open();
    }
    for (var other : directory.others()) {
      if (other.hasDataDir(dataDir.id()) && (other.open() || !self.open())) {
        return refuseAsCopy(dataDir, other);
      }
    }
    if (table.isEmpty()) {
      return new Decision.Wait("The placement of the groups is not known yet.");
    }
    var hasWitness =
        directory.sharingTable().size() > 1
            || table.get().expectedDataDirIds().equals(List.of(dataDir.id()));
    return self.open()
            || savedAddress.isEmpty()
            || hasSearched && hasWitness && !directory.isReachedByOthers(dataDir.id())
        ? new Decision.Open()
        : waitForWitness(dataDir, savedAddress.get());
  }

  private static Decision waitForWitness(DataDir dataDir, String savedAddress) {
    return new Decision.Wait(
        "Data directory "
            + dataDir.id()
            + (savedAddress.isEmpty()
                ? " was restored from a backup. This node starts its replicas when it finds another"
                    + " node of the same restore. If this lasts, check pekko.cluster.seed-nodes,"
                    + " or Cluster Bootstrap's discovery."
                : " was last used at "
                    + savedAddress
                    + ". This node starts its replicas when another node confirms that the data"
                    + " directory is not in use. If this lasts, stop the node at that address, and"
                    + " check pekko.cluster.seed-nodes, or Cluster Bootstrap's discovery."));
  }

  /**
   * Only a table with most of its data directories prevails, so that one foreign disk stops no
   * cluster. Of two equally large stores in one Pekko Cluster, the one that was there first stays.
   */
  private static boolean prevailsOver(
      NodeReport other, NodeReport self, Optional<NodeReport> oldest) {
    var first = oldest.filter(member -> self.hasMember(other)).map(NodeReport::table);
    var order =
        BY_CLUSTER_SIZE
            .thenComparing(node -> first.filter(node.table()::hasSameId).isPresent())
            .thenComparing(node -> node.table().id());
    return other.open()
        && other.table().isForeignTo(self.table())
        && 2 * other.presentDataDirs().size() > other.table().expectedDataDirs()
        && order.compare(other, self) > 0;
  }

  private static Decision refuseAsForeign(NodeReport self, NodeReport other) {
    return new Decision.Refuse(
        "The placement table of this node (id "
            + self.table().id()
            + ") differs from that of the other nodes (id "
            + other.table().id()
            + "): the tables were created in two separate clusters. Do not empty any data"
            + " directory: each may have data that the others do not have. See \"The event store"
            + " was started in two clusters\" in docs/operations/failures.md.");
  }

  private static Decision refuseAsCopy(DataDir dataDir, NodeReport other) {
    return new Decision.Refuse(
        "Data directory "
            + dataDir.id()
            + " is also used by "
            + other.address()
            + ": one of the two data directories is a copy of the other. Stop both nodes, and start"
            + " only the node with the original directory.");
  }
}
