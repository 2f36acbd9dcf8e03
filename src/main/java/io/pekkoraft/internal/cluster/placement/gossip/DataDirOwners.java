package io.pekkoraft.internal.cluster.placement.gossip;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Accepts one process for each data directory: messages to and from the directory's replicas use
 * only that process. A copy of the directory can't take its place while it is reachable. An address
 * counts only after a report from it, because another node may have taken over a saved address. Not
 * thread-safe.
 */
public final class DataDirOwners {
  private final Map<String, NodeReport> owners = new TreeMap<>();

  /**
   * Returns the owner of each data directory by the directory's id. An owner may be unreachable.
   *
   * @param known see {@link NodeGossip#known}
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
