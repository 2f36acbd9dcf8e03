package io.pekkoraft.internal.cluster.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Rejects a configuration that is partly for a Pekko Cluster and partly for a single JVM. For
 * example, a batch job might reuse the cluster's configuration and switch Pekko Cluster off, as it
 * could with an external database. The job would then silently use an empty event store of its own.
 * Conversely, an application that has cluster settings but no cluster to join would wait forever.
 *
 * <p>The check must run before the first file is created, because a data directory (the directory
 * that holds a node's data) permanently keeps the mode (cluster or single JVM) in which it was
 * created.
 */
final class ClusterModeCheck {
  private static final String PROVIDER = "pekko.actor.provider";
  private static final String SEED_NODES = "pekko.cluster.seed-nodes";
  private static final String ROLE = "pekko-raft.placement.role";

  private ClusterModeCheck() {}

  /**
   * Checks that the configuration is consistent with either cluster mode or single-JVM mode. A
   * {@linkplain #isTestStore test store} is not checked.
   *
   * @throws IllegalArgumentException if the check finds that the configuration mixes the modes. The
   *     message explains how to configure each mode
   */
  static void run(ActorSystem<?> system) {
    var config = system.settings().config();
    if (isTestStore(config)) {
      return;
    }
    if (Placement.isClusterNode(system)) {
      requireWayToJoin(system);
    } else {
      refuseClusterSettings(config);
    }
  }

  /**
   * Returns true if the store is temporary and is meant to run on a single node, as with the
   * configuration file {@code pekko-raft-test}.
   */
  private static boolean isTestStore(Config config) {
    return config.getBoolean(DataDirectory.TEMPORARY)
        && config.getInt("pekko-raft.placement.replicas") == 1
        && !isSet(config, SEED_NODES);
  }

  private static void refuseClusterSettings(Config config) {
    var setting =
        IncludedConfigs.hasCluster(config)
            ? Optional.of("the include " + IncludedConfigs.clusterInclude(config))
            : Stream.of(SEED_NODES, "pekko.cluster.downing-provider-class", ROLE)
                .filter(key -> isSet(config, key))
                .findFirst();
    if (setting.isPresent()) {
      throw new IllegalArgumentException(
          "The configuration is meant for a cluster (it contains "
              + setting.get()
              + "), but pekko.actor.provider = "
              + config.getString(PROVIDER)
              + ". This JVM would not see the cluster's events, and the cluster would never get"
              + " this JVM's writes. To use the cluster's store, join it: set pekko.actor.provider"
              + " = cluster, and give this JVM a port of its own. The JVM needs no data directory"
              + " if it does not have the role that pekko-raft.placement.role names. "
              + adviceForOneJvm(config)
              + ", and remove the cluster's settings. In a test, add include"
              + " classpath(\"pekko-raft-test\").");
    }
  }

  /**
   * Rejects the configuration if it makes this JVM a cluster node, but the node has no seed nodes,
   * no Cluster Bootstrap and no saved placement table with which to find the cluster. (The
   * placement table lists the cluster's data directories and the replicas that they hold.)
   *
   * <p>The check cannot detect that an application will join in its code. It therefore applies only
   * if the actor provider was set by the library's {@code pekko-raft-cluster.conf}. An application
   * that joins in its code must set the provider itself.
   */
  private static void requireWayToJoin(ActorSystem<?> system) {
    var config = system.settings().config();
    if (IncludedConfigs.isFromClusterInclude(config, PROVIDER)
        && !isSet(config, SEED_NODES)
        && !PekkoCluster.of(system, "").usesBootstrap()
        && !ClusterPlacement.hasSavedTable(system)) {
      throw new IllegalArgumentException(
          "The include "
              + IncludedConfigs.clusterInclude(config)
              + " makes this JVM a node of a Pekko Cluster, but the JVM has no way to find a"
              + " cluster to join. "
              + adviceForOneJvm(config)
              + ". For a cluster, set pekko.cluster.seed-nodes or add Cluster Bootstrap. If the"
              + " application joins in its code, write pekko.actor.provider = cluster after the"
              + " include.");
    }
  }

  private static String adviceForOneJvm(Config config) {
    return "To run a separate event store in this JVM alone, write include"
        + " classpath(\"pekko-raft-persistence\") instead of \""
        + IncludedConfigs.clusterInclude(config)
        + "\"";
  }

  private static boolean isSet(Config config, String key) {
    return config.hasPath(key) && !List.of("", List.of()).contains(config.getAnyRef(key));
  }
}
