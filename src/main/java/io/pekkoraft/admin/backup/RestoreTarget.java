package io.pekkoraft.admin.backup;

import io.pekkoraft.PeerId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The cluster that a restore founds. Create it with {@link #of}; whatever is not set is taken from
 * the backup.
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

  private RestoreTarget(
      List<Path> directories,
      Optional<Integer> replicas,
      Optional<Boolean> cluster,
      List<PeerId> peers,
      Optional<Integer> groups,
      List<String> zones) {
    this.directories = List.copyOf(directories);

    this.replicas = replicas;
    this.cluster = cluster;
    this.peers = List.copyOf(peers);
    this.groups = groups;
    this.zones = List.copyOf(zones);
    if (directories.isEmpty()) {
      throw new IllegalArgumentException("directories must not be empty");
    }
  }

  /**
   * A cluster with one node for each directory.
   *
   * @param directories the values of {@code pekko-raft.data-dir}; each must be new or empty
   * @throws IllegalArgumentException if the list is empty
   */
  public static RestoreTarget of(List<Path> directories) {
    return new RestoreTarget(
        directories, Optional.empty(), Optional.empty(), List.of(), Optional.empty(), List.of());
  }

  /**
   * Sets the number of replicas of each event group, from 1 to 9. The default is the former number,
   * or 3 if the backup was made without a cluster. The number of nodes is the limit, and also
   * lowers the default.
   */
  public RestoreTarget withReplicas(int count) {
    return new RestoreTarget(directories, Optional.of(count), cluster, peers, groups, zones);
  }

  /**
   * Sets whether the event store will run on Pekko Cluster, or with one replica in one actor
   * system. Several directories are always a cluster.
   */
  public RestoreTarget withCluster(boolean isCluster) {
    return new RestoreTarget(directories, replicas, Optional.of(isCluster), peers, groups, zones);
  }

  /**
   * Sets the peers of the plain groups: one for each directory, in the same order, or any number
   * for a single directory. The default is each group's former voters, sorted by id.
   */
  public RestoreTarget withPeers(List<PeerId> ids) {
    return new RestoreTarget(directories, replicas, cluster, ids, groups, zones);
  }

  /**
   * Sets the number of event groups, from 1 to 1024. The default is the former number. Another one
   * makes the restore rewrite all keys, which takes longer. Offsets, views and queries continue.
   * For the backup of a cluster without the journal, this method adds an empty journal.
   */
  public RestoreTarget withGroups(int count) {
    return new RestoreTarget(directories, replicas, cluster, peers, Optional.of(count), zones);
  }

  /**
   * Sets the zone of each node, in the order of the directories, so that the replicas of a group
   * are restored into different zones. Otherwise the new cluster may first have to move them.
   */
  public RestoreTarget withZones(List<String> names) {
    return new RestoreTarget(directories, replicas, cluster, peers, groups, names);
  }

  /** The data directory of each node. */
  public List<Path> directories() {
    return directories;
  }

  /** The value of {@link #withReplicas}; empty if it is not set. */
  public Optional<Integer> replicas() {
    return replicas;
  }

  /** The value of {@link #withCluster}; empty if it is not set. */
  public Optional<Boolean> cluster() {
    return cluster;
  }

  /** The value of {@link #withPeers}; empty if it is not set. */
  public List<PeerId> peers() {
    return peers;
  }

  /** The value of {@link #withGroups}; empty if it is not set. */
  public Optional<Integer> groups() {
    return groups;
  }

  /** The value of {@link #withZones}; empty if it is not set. */
  public List<String> zones() {
    return zones;
  }
}
