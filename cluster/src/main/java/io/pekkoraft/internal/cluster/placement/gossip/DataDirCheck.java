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
 * Decides whether a node may <em>open</em> its data directory, that is, run the replicas in it. The
 * {@code PlacementActor} repeats this check while the node runs. The check uses the placement
 * table, which lists the data directories of a cluster and the replicas in each of them. Here, a
 * <em>cluster</em> is the set of nodes whose tables have the same id. It is not necessarily the
 * same as a Pekko Cluster, which a node with a different table can also join. The check also uses
 * the {@link NodeReport}s, in which the nodes describe themselves to each other.
 *
 * <p>The main danger is a copied directory, such as a cloned disk: two nodes with the same Raft
 * journals could vote twice in one term. If the node has the address that the placement table
 * records for the directory, the node does not look for a copy. A node at a different address first
 * searches for a node that is using the original.
 *
 * <p>The check can also reject a directory that belongs to another cluster, or that an operator has
 * permanently given up while recovering groups that had lost their quorum.
 */
public final class DataDirCheck {
  /**
   * How long a node with a new address searches for another node that uses the same data directory.
   */
  static final Duration SEARCH_TIME = Duration.ofSeconds(3);

  /**
   * Orders nodes by the size of their clusters. The first criterion is the number of open data
   * directories that the node can reach. The second is the number of directories that its table
   * lists and does not mark as lost (no longer expected to return). If the nodes of two clusters
   * find each other, those of the larger cluster keep running.
   */
  private static final Comparator<NodeReport> BY_CLUSTER_SIZE =
      Comparator.comparingInt((NodeReport node) -> node.presentDataDirs().size())
          .thenComparingInt(node -> node.table().expectedDataDirs());

  private DataDirCheck() {}

  /** The decision about the node's data directory. */
  public sealed interface Decision {
    /** The node opens the data directory, or keeps it open. */
    record Open() implements Decision {}

    /** The node does not open the data directory yet. A later check may allow it. */
    record Wait(String reason) implements Decision {}

    /** The data directory is rejected. The node must not use it, and shuts down. */
    record Refuse(String reason) implements Decision {}
  }

  /**
   * Decides whether this node opens its data directory, waits, or must not use the directory.
   *
   * @param directory not a data directory, but a list of nodes: the latest reports of this node and
   *     of the nodes that it can reach. This node must have a data directory
   * @param searched how long this node has had a placement table. The table supplies the addresses
   *     at which this node searches for the other nodes
   * @param isConfigured tests whether an address belongs to a seed node or to a member of the Pekko
   *     Cluster
   * @param oldest the report of the oldest reachable member of this node's Pekko Cluster, or empty
   *     if there is no such report. If a cluster role is configured for the nodes with a data
   *     directory, only members with that role count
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
              + " was given up as lost by `pekko-raft recover`. Keep a copy of the directory,"
              + " because it may contain writes that the recovered groups do not have. Then start"
              + " this node with an empty data directory.");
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
    // Two nodes with one name would be drained together, and each would count as the replacement
    // of the other when that node restarts.
    var namesake =
        directory.others().stream()
            .filter(other -> !self.open() && savedAddress.isEmpty())
            .filter(other ->
                other.table().equals(self.table()) || other.table().hasSameId(self.table()))
            .filter(
                other -> other.dataDir().filter(it -> it.node().equals(dataDir.node())).isPresent())
            .findFirst();
    if (table.isEmpty()) {
      return namesake.isPresent()
          ? new Decision.Refuse(nameInUse(dataDir, namesake.get()))
          : new Decision.Wait("The placement of the groups is not known yet.");
    }
    if (namesake.filter(NodeReport::open).isPresent()) {
      return new Decision.Wait(
          nameInUse(dataDir, namesake.get()) + " To replace that node instead, stop it.");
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

  private static String nameInUse(DataDir dataDir, NodeReport other) {
    return "The node at "
        + other.address()
        + " also has the name "
        + dataDir.node()
        + ". Give each node its own pekko-raft.placement.node-name.";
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
   * Returns true if the other node has a placement table with a different id and prevails over this
   * node, so that this node's data directory must be rejected. The other node prevails only if the
   * number of open data directories that it can reach is more than half the number of directories
   * in its table. Directories that are marked as lost do not count toward the second number. This
   * condition prevents a single disk from another cluster from stopping a running cluster. The
   * other node's cluster must also be the larger one (see {@link #BY_CLUSTER_SIZE}). If the sizes
   * are equal and the two nodes have joined the same Pekko Cluster, the table of the member {@code
   * oldest} (see {@link #decide}) wins. The table id breaks any remaining tie.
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
