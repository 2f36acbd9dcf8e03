package io.pekkoraft.admin.backup;

import io.pekkoraft.PeerId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.InternalApi;

/**
 * The cluster that a restore founds. Create it with {@link #of}; whatever is not set is taken from
 * the backup.
 *
 * @param directories one data directory ({@code pekko-raft.data-dir}) for each node
 * @param groups see {@link #withGroups}
 * @param replicas see {@link #withReplicas}
 * @param cluster see {@link #withCluster}
 * @param peers see {@link #withPeers}
 */
public record RestoreTarget(
    List<Path> directories,
    Optional<Integer> groups,
    Optional<Integer> replicas,
    Optional<Boolean> cluster,
    List<PeerId> peers) {

  @InternalApi
  public RestoreTarget {
    directories = List.copyOf(directories);
    peers = List.copyOf(peers);
    if (directories.isEmpty()) {
      throw new IllegalArgumentException("directories must not be empty");
    }
  }

  /**
   * @param directories one data directory for each node; each must be new or empty
   * @throws IllegalArgumentException if the list is empty
   */
  public static RestoreTarget of(List<Path> directories) {
    return new RestoreTarget(
        directories, Optional.empty(), Optional.empty(), Optional.empty(), List.of());
  }

  /** Sets the number of event groups, from 1 to 1024. Offsets stay valid. */
  public RestoreTarget withGroups(int count) {
    return new RestoreTarget(directories, Optional.of(count), replicas, cluster, peers);
  }

  /**
   * Sets the number of replicas of each event group, from 1 to 9. The default is the former number,
   * or 3 if the backup was made without a cluster. The number of nodes is the limit, and also
   * lowers the default.
   */
  public RestoreTarget withReplicas(int count) {
    return new RestoreTarget(directories, groups, Optional.of(count), cluster, peers);
  }

  /**
   * Sets whether the entities will run on Pekko Cluster, or with one replica in one actor system.
   * Several directories are always a cluster.
   */
  public RestoreTarget withCluster(boolean isCluster) {
    return new RestoreTarget(directories, groups, replicas, Optional.of(isCluster), peers);
  }

  /**
   * Sets the peers of the plain groups: one for each directory, in the same order, or any number
   * for a single directory. The default is each group's former voters, sorted by id.
   */
  public RestoreTarget withPeers(List<PeerId> ids) {
    return new RestoreTarget(directories, groups, replicas, cluster, ids);
  }
}
