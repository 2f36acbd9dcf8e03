package io.pekkoraft.internal.cluster.placement.gossip;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Selects one process as the <em>owner</em> of each data directory (the storage of one node). This
 * node exchanges messages for the directory's replicas only with the owner. While the owner is
 * reachable, a process that runs a copy of the directory (such as a cloned disk) cannot replace the
 * owner, so the copy's replicas cannot act as the same Raft peers.
 *
 * <p>Each node describes itself to the other nodes in a {@link NodeReport}. A process becomes an
 * owner only after its report shows the directory as <em>open</em>. This means that the process may
 * run the directory's replicas, because its {@link DataDirCheck} has not identified the directory
 * as a copy or as part of another cluster.
 *
 * <p>The placement table (the replicated list of the data directories and their replicas) records
 * an address for each directory. That address does not identify the owner, because another node may
 * have taken over the address. This class is not thread-safe.
 */
public final class DataDirOwners {
  private final Map<String, NodeReport> owners = new TreeMap<>();

  /**
   * Updates the owners from the latest reports, and returns the owner of each data directory by
   * directory id. An unreachable owner stays the owner as long as {@code known} contains its
   * report, unless a reachable process reports the directory as open.
   *
   * @param known the last reports of all other nodes, including recently unreachable nodes (see
   *     {@link NodeGossip#known})
   */
  public Map<String, NodeReport> update(NodeDirectory directory, List<NodeReport> known) {
    var reached = directory.sharingTable();
    var all = new NodeDirectory(directory.self(), known).sharingTable();
    var next = new TreeMap<String, NodeReport>();
    Stream.of(
            reached.stream().filter(this::isOwner),
            reached.stream(),
            all.stream().filter(this::isOwner))
        .flatMap(nodes -> nodes)
        .forEach(
            node -> node.openDataDir().ifPresent(dataDir -> next.putIfAbsent(dataDir.id(), node)));
    owners.clear();
    owners.putAll(next);
    return next;
  }

  private boolean isOwner(NodeReport node) {
    return node.dataDir()
        .map(dataDir -> owners.get(dataDir.id()))
        .filter(owner -> owner.uid() == node.uid())
        .isPresent();
  }
}
