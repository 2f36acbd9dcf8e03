package io.pekkoraft.tool.migration;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.store.plugin.ReliableDeliveryCheck;
import io.pekkoraft.tls.ArteryTls;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.LoggerFactory;

/**
 * A node that runs in place of one of the application's nodes. It runs the event store's replicas
 * in that node's data directory ({@code pekko-raft.data-dir}, where the node stores its data), but
 * none of the application's code. The event store is this library's replicated storage for Pekko
 * Persistence, and a migration copies data between it and another journal.
 *
 * <p>The copied data must reach the replicas in the application's data directories before any
 * entity recovers from them. A migration command therefore starts its own actor system, and adopts
 * from the application's configuration only the settings of the event store and of the cluster.
 */
public record MigrationNode(ActorSystem<Void> system) implements AutoCloseable {
  private static final String PROVIDER = "pekko.actor.provider";
  private static final String METRICS_CLASS = "pekko-raft.monitoring.metrics";
  private static final String SEED_NODES = "pekko.cluster.seed-nodes";

  /**
   * The configuration paths that are adopted from the application. Other settings are not adopted,
   * because they may refer to the application's classes, such as serializers and extensions.
   */
  private static final List<String> ADOPTED_SETTINGS =
      List.of("pekko-raft", "pekko.remote", SEED_NODES, "pekko.cluster.roles");

  /**
   * Starts a node with the application's settings for the event store and the cluster.
   *
   * @param application the unresolved configuration of the application's node
   * @throws IllegalArgumentException if the configuration uses Pekko Cluster but has no seed nodes
   */
  public static MigrationNode start(Config application) {
    return create(settingsFor(application));
  }

  /**
   * Starts a node like {@link #start}, except that the node accepts a data directory with an
   * unfinished import (a partial copy of another journal), and joins only nodes that were started
   * by this method.
   *
   * @throws IllegalArgumentException if {@code pekko-raft.temporary-data-dir} is enabled
   */
  public static MigrationNode startForCopy(Config application) {
    var settings = settingsFor(application);
    if (settings.getBoolean("pekko-raft.temporary-data-dir")) {
      throw new IllegalArgumentException(
          "The configuration is for tests: its temporary data directory would be deleted with the"
              + " copy.");
    }
    var own =
        Map.of(
            Node.MIGRATING,
            true,
            "pekko.cluster.configuration-compatibility-check.checkers.migration",
            JoinCheck.class.getName());
    return create(ConfigFactory.parseMap(own).withFallback(settings));
  }

  private static MigrationNode create(Config config) {
    // Initialize SLF4J now, before Pekko starts to log from many threads at once.
    LoggerFactory.getILoggerFactory();
    var name = isCluster(config) ? systemName(config.getStringList(SEED_NODES)) : "migration";
    return new MigrationNode(ActorSystem.create(Behaviors.empty(), name, config));
  }

  static Config settingsFor(Config application) {
    var given =
        application
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    var config =
        ConfigFactory.parseResources(
            isCluster(given) ? "pekko-raft.conf" : "pekko-raft-persistence.conf");
    for (var path : ADOPTED_SETTINGS) {
      config =
          given
              .withOnlyPath(path)
              .withoutPath(METRICS_CLASS)
              // Omit the settings of the archive (the continuous backup), so that this node does
              // not back up an unfinished copy. A restore would mistake such a backup for complete
              // data. Also omit the settings of the query plugin, which this node does not use.
              // They may name a journal whose configuration section is not adopted.
              .withoutPath("pekko-raft.archive")
              .withoutPath("pekko-raft.persistence.query")
              .withFallback(config);
    }
    // ReliableDeliveryCheck requires the request timeouts of Pekko's reliable delivery to be
    // shorter than the journal's write timeout. Set these request timeouts to zero, so that the
    // check passes whatever write timeout the application has configured. The values have no other
    // effect, because this node does not use reliable delivery.
    for (var queue : ReliableDeliveryCheck.QUEUES) {
      config = config.withValue(queue + ".request-timeout", ConfigValueFactory.fromAnyRef("0s"));
    }
    return ArteryTls.configure(
        config.withFallback(ConfigFactory.defaultReferenceUnresolved()).resolve());
  }

  public static boolean isForCluster(Config application) {
    return isCluster(settingsFor(application));
  }

  /**
   * Waits until every node that hosts a replica of the event store has joined the migration's
   * cluster and is reachable. Call this method after the replicas of the Raft groups have been
   * assigned to nodes.
   *
   * @return a description of the nodes and of this node's data directory, to show to the operator
   * @throws IllegalStateException if a node is still missing after {@code
   *     pekko-raft.persistence.timeout}. Such a node might be running the application, or might
   *     later start the application on an unfinished copy
   */
  public String awaitAllNodes() throws InterruptedException {
    var config = system.settings().config();
    var directory = Path.of(DataDirectory.of(system)).toAbsolutePath();
    if (!isCluster(config)) {
      return directory + ", without Pekko Cluster";
    }
    var node = Node.get(system);
    var start = System.nanoTime();
    while (true) {
      var storing =
          node.placement().layout().numbers().stream()
              .flatMap(group -> node.placement().peers(group).stream())
              .map(
                  peer -> node.placement().nodeOf(peer).map(Address::hostPort).orElse(peer.value()))
              .collect(Collectors.toCollection(TreeSet::new));
      var missing = new TreeSet<>(storing);
      var state = Cluster.get(system).state();
      for (var member : state.getMembers()) {
        if (!state.getUnreachable().contains(member)) {
          missing.remove(member.address().hostPort());
        }
      }
      if (missing.isEmpty()) {
        return "the cluster " + storing + ", on this node in " + directory;
      }
      CopyFailures.require(
          System.nanoTime() - start
              < config.getDuration("pekko-raft.persistence.timeout").toNanos(),
          missing
              + " hold replicas, but have not joined the migration's cluster or are unreachable."
              + " Run `migrate serve` on those nodes. "
              + CopyFailures.UNCHANGED);
      Thread.sleep(100);
    }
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
