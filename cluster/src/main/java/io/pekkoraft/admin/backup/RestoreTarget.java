package io.pekkoraft.admin.backup;

import io.pekkoraft.PeerId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Specifies the new cluster that a restore creates from a backup: the data directories of its nodes
 * and, optionally, the number and placement of its replicas. Create a target with {@link #of}. A
 * value that is not set has a default, which is usually taken from the backup. This class is
 * immutable, so each {@code with} method returns a copy.
 *
 * <pre>{@code
 * RestoreTarget.of(List.of(Path.of("n1"), Path.of("n2"), Path.of("n3"))).withReplicas(3)
 * }</pre>
 */
@ApiMayChange
public final class RestoreTarget {
  private final List<Path> directories;

  private final Optional<Integer> replicas;
  private final Optional<Boolean> cluster;
  private final List<PeerId> peers;
  private final Optional<Integer> groups;
  private final List<String> zones;
  private final List<String> omittedGroups;
  private final boolean acceptsErasedData;

  private RestoreTarget(
      List<Path> directories,
      Optional<Integer> replicas,
      Optional<Boolean> cluster,
      List<PeerId> peers,
      Optional<Integer> groups,
      List<String> zones,
      List<String> omittedGroups,
      boolean acceptsErasedData) {
    this.directories = List.copyOf(directories);

    this.replicas = replicas;
    this.cluster = cluster;
    this.peers = List.copyOf(peers);
    this.groups = groups;
    this.zones = List.copyOf(zones);
    this.omittedGroups = List.copyOf(omittedGroups);
    this.acceptsErasedData = acceptsErasedData;
    if (directories.isEmpty()) {
      throw new IllegalArgumentException("directories must not be empty");
    }
  }

  /**
   * Returns a target cluster with one node for each directory.
   *
   * @param directories the data directories of the nodes ({@code pekko-raft.data-dir}). Each
   *     directory must be new or empty
   * @throws IllegalArgumentException if the list is empty
   */
  public static RestoreTarget of(List<Path> directories) {
    return new RestoreTarget(
        directories,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Optional.empty(),
        List.of(),
        List.of(),
        false);
  }

  /**
   * Sets the number of replicas of each Raft group of the event store or of {@code ClusterRaft},
   * from 1 to 9. The default is the number of replicas that the backed-up cluster used, or 3 if the
   * backup was made without a cluster. The number cannot exceed the number of nodes, and the
   * default is reduced accordingly.
   */
  public RestoreTarget withReplicas(int count) {
    return new RestoreTarget(
        directories,
        Optional.of(count),
        cluster,
        peers,
        groups,
        zones,
        omittedGroups,
        acceptsErasedData);
  }

  /**
   * Sets whether the event store will run on Pekko Cluster (true), or with one replica in a single
   * actor system (false). A target with several directories is a cluster by default, and the
   * restore rejects the value false for such a target. The value is ignored if the backed-up node
   * ran only Raft groups that the application spawns itself.
   */
  public RestoreTarget withCluster(boolean isCluster) {
    return new RestoreTarget(
        directories,
        replicas,
        Optional.of(isCluster),
        peers,
        groups,
        zones,
        omittedGroups,
        acceptsErasedData);
  }

  /**
   * Sets the peers (members) of the plain groups, which are the Raft groups that the application
   * spawns itself. Pass one id for each directory, in the same order. If there is only one
   * directory, you may pass several ids, and all these peers are restored into that directory. The
   * default is each group's voters in the backup, sorted by id.
   */
  public RestoreTarget withPeers(List<PeerId> ids) {
    return new RestoreTarget(
        directories, replicas, cluster, ids, groups, zones, omittedGroups, acceptsErasedData);
  }

  /**
   * Sets the number of event groups (the Raft groups among which the event store's entities are
   * divided), from 1 to 1024. The default is the number in the backup. With a different number, the
   * restore must redistribute all stored records among the new groups, which takes longer. The
   * offsets that projections have stored remain valid, as do the views (read models in the event
   * store), and queries can continue from their offsets.
   *
   * <p>If the backup has no event store, calling this method adds an empty one. However, the
   * restore rejects the value if the backed-up node ran only Raft groups that the application
   * spawns itself.
   */
  public RestoreTarget withGroups(int count) {
    return new RestoreTarget(
        directories,
        replicas,
        cluster,
        peers,
        Optional.of(count),
        zones,
        omittedGroups,
        acceptsErasedData);
  }

  /**
   * Sets the zone of each node, in the order of the directories, so that the replicas of a Raft
   * group are restored into different zones. A zone is a set of nodes that may fail together. If
   * the zones are not set, the new cluster may first have to move replicas between its nodes.
   */
  public RestoreTarget withZones(List<String> names) {
    return new RestoreTarget(
        directories, replicas, cluster, peers, groups, names, omittedGroups, acceptsErasedData);
  }

  /**
   * Lets the given machine groups (Raft groups that {@code ClusterRaft} runs) start without data if
   * the archive has no usable snapshot of them. By default, the restore fails and names the groups.
   */
  public RestoreTarget withoutGroups(List<String> names) {
    return new RestoreTarget(
        directories, replicas, cluster, peers, groups, zones, names, acceptsErasedData);
  }

  /**
   * Lets the restore bring back erased data that it cannot erase again: rows of views, and the data
   * of an erasure that named no entity. By default, the restore fails and names that data. Entities
   * whose erasure the archive has recorded stay erased in any case.
   */
  public RestoreTarget evenIfErased() {
    return new RestoreTarget(
        directories, replicas, cluster, peers, groups, zones, omittedGroups, true);
  }

  /** Returns the names that were passed to {@link #withoutGroups}, or an empty list. */
  public List<String> omittedGroups() {
    return omittedGroups;
  }

  /** Returns true if {@link #evenIfErased} was called. */
  public boolean acceptsErasedData() {
    return acceptsErasedData;
  }

  /** The data directory of each node. */
  public List<Path> directories() {
    return directories;
  }

  /** Returns the number that was set with {@link #withReplicas}, or empty if it was not set. */
  public Optional<Integer> replicas() {
    return replicas;
  }

  /** Returns the value that was set with {@link #withCluster}, or empty if it was not set. */
  public Optional<Boolean> cluster() {
    return cluster;
  }

  /**
   * Returns the ids that were set with {@link #withPeers}, or an empty list if they were not set.
   */
  public List<PeerId> peers() {
    return peers;
  }

  /** Returns the number that was set with {@link #withGroups}, or empty if it was not set. */
  public Optional<Integer> groups() {
    return groups;
  }

  /**
   * Returns the zones that were set with {@link #withZones}, or an empty list if they were not set.
   */
  public List<String> zones() {
    return zones;
  }
}
