package io.pekkoraft.tool.migration;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import io.pekkoraft.tls.ArteryTls;
import java.util.List;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.LoggerFactory;

/** A node that runs in place of one of the application's, with its replicas but not its code. */
public record MigrationNode(ActorSystem<Void> system) implements AutoCloseable {
  private static final String PROVIDER = "pekko.actor.provider";
  private static final String METRICS_CLASS = "pekko-raft.monitoring.metrics";
  private static final String SEED_NODES = "pekko.cluster.seed-nodes";

  /** Other settings may name classes of the application, such as serializers and extensions. */
  private static final List<String> ADOPTED_SETTINGS =
      List.of("pekko-raft", "pekko.remote", SEED_NODES, "pekko.cluster.roles");

  /**
   * @param application the unresolved settings of the application's node
   * @throws IllegalArgumentException if they are for a cluster without seed nodes
   */
  public static MigrationNode start(Config application) {
    // Initializes SLF4J now, before Pekko begins to log from many threads at once.
    LoggerFactory.getILoggerFactory();
    var config = settingsFor(application);
    var name = isCluster(config) ? systemName(config.getStringList(SEED_NODES)) : "migration";
    return new MigrationNode(ActorSystem.create(Behaviors.empty(), name, config));
  }

  static Config settingsFor(Config application) {
    var given =
        application
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    var config = ConfigFactory.parseResources("pekko-raft-persistence.conf");
    if (isCluster(given)) {
      config = config.withFallback(ConfigFactory.parseResources("pekko-raft-cluster.conf"));
    }
    for (var path : ADOPTED_SETTINGS) {
      config = given.withOnlyPath(path).withoutPath(METRICS_CLASS).withFallback(config);
    }
    return ArteryTls.configure(
        config.withFallback(ConfigFactory.defaultReferenceUnresolved()).resolve());
  }

  private static boolean isCluster(Config config) {
    return config.getString(PROVIDER).contains("cluster");
  }

  private static String systemName(List<String> seedNodes) {
    if (seedNodes.isEmpty()) {
      throw new IllegalArgumentException(
          "Set "
              + SEED_NODES
              + " for the migration, with the name of the application's actor system.");
    }
    return AddressFromURIString.parse(seedNodes.get(0)).system();
  }

  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
