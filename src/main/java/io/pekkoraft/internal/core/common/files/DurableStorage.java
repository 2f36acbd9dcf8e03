package io.pekkoraft.internal.core.common.files;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.LoggerFactory;

/**
 * Prevents a node from storing its data where the next start may not find it: in the default data
 * directory, which depends on the working directory, or on ephemeral storage, which does not
 * outlive its container or machine. Replication does not protect ephemeral data, because a rolling
 * update would replace the disks of all nodes, one after the other. Network file systems are
 * refused too, because the files rely on the locks and the fsync of a local disk.
 *
 * <p>The check applies with the includes for nodes and for the journal. The setting {@code
 * pekko-raft.placement.allow-ephemeral-storage} allows any file system.
 */
public final class DurableStorage implements Extension {
  private static final ExtensionKey<DurableStorage> ID = new ExtensionKey<>(DurableStorage::new);
  private static final Set<String> NETWORK_TYPES = Set.of("nfs", "nfs4", "cifs", "smb3");
  private static final String DATA_DIR = "pekko-raft.data-dir";
  private static final String SNAPSHOTS_DIR = "pekko-raft.snapshots.dir";
  private static final String DEFAULT_DATA_DIR = "data/journal";
  private static final String ALLOW = "pekko-raft.placement.allow-ephemeral-storage";
  private static final Path MOUNT_INFO = Path.of("/proc/self/mountinfo");
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[?::1]?");

  /** Whether the check applies to this actor system. */
  private final boolean applies;

  private final Set<String> acceptedSnapshotDirectories = ConcurrentHashMap.newKeySet();

  private DurableStorage(ActorSystem<?> system) {
    var config = system.settings().config();
    var directory = DataDirectory.of(system);
    // With Pekko's persistence test kit, the configured directory is replaced and never used.
    var isUsed = directory.equals(config.getString(DATA_DIR));
    var hasInclude =
        config.getBoolean("pekko-raft.node.enabled")
            || config.hasPath("pekko-raft.persistence.journal.class");
    applies = hasInclude && (isUsed || config.getBoolean(DataDirectory.TEMPORARY));
    if (applies) {
      require(config, NodeAddress.of(system).getHost(), mountInfo());
    }
    if (Files.notExists(Path.of(directory))) {
      LoggerFactory.getLogger(DurableStorage.class)
          .info("Creating the data directory [{}].", Path.of(directory).toAbsolutePath());
    }
  }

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
      if (NETWORK_TYPES.contains(type)) {
        return Optional.of("on a network file system (" + type + ")");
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
   * Checks the data and snapshot directories, once for each actor system. Call this method before
   * any file is created. If the data directory does not exist, its absolute path is logged.
   *
   * @throws IllegalArgumentException if a directory is unsuitable
   */
  public static void require(ActorSystem<?> system) {
    ID.apply(system);
  }

  /** Like {@link #require(ActorSystem)}, for a group that may have its own snapshot directory. */
  public static void require(ActorSystem<?> system, String snapshotDirectory) {
    var storage = ID.apply(system);
    if (storage.applies && !storage.acceptedSnapshotDirectories.contains(snapshotDirectory)) {
      var ofGroup = ConfigValueFactory.fromAnyRef(snapshotDirectory);
      var config = system.settings().config().withValue(SNAPSHOTS_DIR, ofGroup);
      require(config, NodeAddress.of(system).getHost(), mountInfo());
      storage.acceptedSnapshotDirectories.add(snapshotDirectory);
    }
  }

  /**
   * Checks the directories in {@code config}.
   *
   * @param host the host of this node's address, or empty in a single JVM. By default, any storage
   *     is allowed on a loopback address, where all nodes share one machine, as in tests and demos
   */
  static void require(Config config, Optional<String> host, String mountInfo) {
    var isAllowed =
        config.getString(ALLOW).equals("auto")
            ? host.filter(LOOPBACK.asMatchPredicate()).isPresent()
            : config.getBoolean(ALLOW);
    if (config.getBoolean(DataDirectory.TEMPORARY)) {
      if (!isAllowed && host.isPresent()) {
        throw new IllegalArgumentException(
            DataDirectory.TEMPORARY
                + " = on deletes the data when the node stops, but this node has the address "
                + host.get()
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
              + ", so a start from another working directory would find no data. Set an absolute"
              + " path on a disk that outlives the node. This line keeps any data that the node has"
              + " stored from the current working directory: "
              + DATA_DIR
              + " = "
              + ConfigUtil.quoteString(Path.of(DEFAULT_DATA_DIR).toAbsolutePath().toString()));
    }
    for (var key : List.of(DATA_DIR, SNAPSHOTS_DIR)) {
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
              + ", where acknowledged data can be lost. Use a persistent local disk or block volume"
              + " (on Kubernetes, a StatefulSet). In a Pekko Cluster, pekko-raft.placement.role can"
              + " keep the data on other nodes. If the data may be lost, set "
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
