package io.pekkoraft.internal.cluster.placement.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Prevents a cluster node from storing replicas on ephemeral storage, which does not outlive its
 * container or machine: an in-memory file system, a Kubernetes {@code emptyDir} volume, or the root
 * file system of a container. Replication does not protect such data, because a rolling update
 * would replace the disks of all nodes, one after the other.
 *
 * <p>The setting {@code pekko-raft.placement.allow-ephemeral-storage} allows such storage anyway.
 */
public final class DurableStorage {
  private static final String DATA_DIR = "pekko-raft.data-dir";
  private static final String DEFAULT_DATA_DIR = "data/journal";
  private static final String ALLOW = "pekko-raft.placement.allow-ephemeral-storage";
  private static final Path MOUNT_INFO = Path.of("/proc/self/mountinfo");
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[?::1]?");

  private DurableStorage() {}

  /**
   * A mounted file system, as listed in {@code /proc/self/mountinfo}.
   *
   * @param root the directory within the file system that is visible at the mount point
   */
  private record Mount(String root, String point, String type) {
    /**
     * Matches one line of {@code /proc/self/mountinfo}, and captures the root, the mount point and
     * the file system type. See proc(5).
     */
    private static final Pattern LINE =
        Pattern.compile("(?m)^(?:\\S+ ){3}(\\S+) (\\S+) .*? - (\\S+)");

    static Stream<Mount> parseAll(String mountInfo) {
      return LINE.matcher(mountInfo)
          .results()
          .map(
              line -> new Mount(line.group(1), line.group(2).replace("\\040", " "), line.group(3)));
    }

    boolean contains(Path path) {
      return point.equals("/") || (path + "/").startsWith(point + "/");
    }

    Optional<String> ephemeralKind() {
      if (type.equals("tmpfs") || type.equals("ramfs")) {
        return Optional.of("in memory (" + type + ")");
      }
      if (root.contains("/kubernetes.io~empty-dir/")) {
        return Optional.of("on an emptyDir volume");
      }
      return point.equals("/") && type.contains("overlay")
          ? Optional.of("on the root file system of a container")
          : Optional.empty();
    }
  }

  /**
   * Checks that the configured data and snapshot directories are suitable for the replicas of a
   * cluster. The check creates no files.
   *
   * <p>A <em>temporary</em> directory is one that the node deletes when it stops (see {@link
   * DataDirectory#TEMPORARY}). It counts as ephemeral storage.
   *
   * @param host the host of this node's address. By default, ephemeral storage is allowed if this
   *     is a loopback address
   * @throws IllegalArgumentException if the check finds a directory on ephemeral storage although
   *     that is not allowed, or if the data directory is not temporary and {@code
   *     pekko-raft.data-dir} still has its default value
   */
  public static void require(Config config, String host) {
    require(config, host, mountInfo());
  }

  static void require(Config config, String host, String mountInfo) {
    var isAllowed =
        config.getString(ALLOW).equals("auto")
            ? LOOPBACK.matcher(host).matches()
            : config.getBoolean(ALLOW);
    if (config.getBoolean(DataDirectory.TEMPORARY)) {
      if (!isAllowed) {
        throw new IllegalArgumentException(
            DataDirectory.TEMPORARY
                + " = on deletes the data when the node stops, but this node has the address "
                + host
                + ". Include pekko-raft-test only in tests. If the data may be lost, set "
                + ALLOW
                + " = on.");
      }
      return;
    }
    if (config.getString(DATA_DIR).equals(DEFAULT_DATA_DIR)) {
      throw new IllegalArgumentException(
          DATA_DIR
              + " has its default, "
              + DEFAULT_DATA_DIR
              + ", but this node stores the data of a cluster. Set it to an absolute path on a disk"
              + " that outlives the node. Any data that the node already has is in "
              + Path.of(DEFAULT_DATA_DIR).toAbsolutePath()
              + ".");
    }
    for (var key : List.of(DATA_DIR, "pekko-raft.snapshots.dir")) {
      if (!isAllowed && !config.getString(key).isEmpty()) {
        requireDurable(key, Path.of(config.getString(key)), mountInfo);
      }
    }
  }

  private static void requireDurable(String key, Path directory, String mountInfo) {
    var path = withoutLinks(directory.toAbsolutePath());
    // Select the mount with the longest matching mount point. If two mounts have the same mount
    // point, select the later mount, because it hides the earlier mount.
    var kind =
        Mount.parseAll(mountInfo)
            .filter(mount -> mount.contains(path))
            .reduce((best, next) -> next.point().length() >= best.point().length() ? next : best)
            .flatMap(Mount::ephemeralKind);
    if (kind.isPresent()) {
      throw new IllegalArgumentException(
          key
              + " = "
              + directory
              + " is "
              + kind.get()
              + ", so restarting the nodes would destroy the cluster's data. Use a persistent"
              + " volume (on Kubernetes, a StatefulSet), or store the data only on other nodes by"
              + " setting pekko-raft.placement.role. If the data may be lost, set "
              + ALLOW
              + " = on.");
    }
  }

  /** Resolves the symbolic links in a path whose last elements may not exist yet. */
  private static Path withoutLinks(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException e) {
      return path.getParent() == null
          ? path
          : withoutLinks(path.getParent()).resolve(path.getFileName()).normalize();
    }
  }

  private static String mountInfo() {
    try {
      return new String(Files.readAllBytes(MOUNT_INFO), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return ""; // Only Linux has this file. On other systems, ephemeral mounts are not detected.
    }
  }
}
