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
 * Refuses settings that are half for a cluster and half for one JVM. A job that switches the
 * cluster off, as it could with a database, would get an empty store of its own. An application
 * that has no cluster would wait for one forever.
 *
 * <p>The check precedes the first file, because a data directory keeps its mode.
 */
final class ClusterModeCheck {
  private static final String PROVIDER = "pekko.actor.provider";
  private static final String SEED_NODES = "pekko.cluster.seed-nodes";
  private static final String ROLE = "pekko-raft.placement.role";

  private ClusterModeCheck() {}

  /**
   * @throws IllegalArgumentException that says what to write for each of the two modes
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

  /** Whether the store is temporary and meant to be alone, as with {@code pekko-raft-test}. */
  private static boolean isTestStore(Config config) {
    return config.getBoolean(DataDirectory.TEMPORARY)
        && config.getInt("pekko-raft.placement.replicas") == 1
        && !isSet(config, SEED_NODES);
  }

  private static void refuseClusterSettings(Config config) {
    var setting =
        IncludedConfigs.hasCluster(config)
            ? Optional.of("the include " + includeOf(config))
            : Stream.of(SEED_NODES, "pekko.cluster.downing-provider-class", ROLE)
                .filter(key -> isSet(config, key))
                .findFirst();
    if (setting.isPresent()) {
      throw new IllegalArgumentException(
          "The settings are those of a cluster ("
              + setting.get()
              + "), but pekko.actor.provider = "
              + config.getString(PROVIDER)
              + ". This JVM would not see the cluster's events, and the cluster would never get its"
              + " writes. To use the cluster's store, join it: set pekko.actor.provider = cluster,"
              + " and give this JVM a port of its own. It needs no data directory if it lacks the"
              + " role that pekko-raft.placement.role names. "
              + adviceForOneJvm(config)
              + ", and remove the cluster's settings. In a test, add include"
              + " classpath(\"pekko-raft-test\").");
    }
  }

  /** A join in code can't be foreseen, but such an application has chosen the provider itself. */
  private static void requireWayToJoin(ActorSystem<?> system) {
    var config = system.settings().config();
    if (IncludedConfigs.isFromClusterInclude(config, PROVIDER)
        && !isSet(config, SEED_NODES)
        && !PekkoCluster.of(system, "").usesBootstrap()
        && !ClusterPlacement.hasSavedTable(system)) {
      throw new IllegalArgumentException(
          "The include "
              + includeOf(config)
              + " makes this JVM a node of a Pekko Cluster, but it has no way to find one. "
              + adviceForOneJvm(config)
              + ". For a cluster, set pekko.cluster.seed-nodes or add Cluster Bootstrap. If the"
              + " application joins in its code, write pekko.actor.provider = cluster after the"
              + " include.");
    }
  }

  private static String includeOf(Config config) {
    return IncludedConfigs.isWithoutJournal(config) ? "pekko-raft-cluster" : "pekko-raft";
  }

  private static String adviceForOneJvm(Config config) {
    return "For a store of its own in one JVM, write include classpath(\"pekko-raft-persistence\")"
        + " instead of \""
        + includeOf(config)
        + "\"";
  }

  private static boolean isSet(Config config, String key) {
    return config.hasPath(key) && !List.of("", List.of()).contains(config.getAnyRef(key));
  }
}
