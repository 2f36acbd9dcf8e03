package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.cluster.ShardRegions;
import io.pekkoraft.internal.plugin.query.RecentWrites;
import io.pekkoraft.internal.transport.node.TypedService;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Keeps an operator from removing the data of an entity type that is in use. Neither of its two
 * checks suffices alone: a sharded type may be idle for days, and a persistent actor may run
 * without Cluster Sharding, or under another type name. Thread-safe.
 */
public final class RemovalGuard {
  private final Placement placement;
  private final EventClient client;
  private final ClusterClock clock;
  private final TypedService<String, Boolean> hasRegion;

  RemovalGuard(ActorSystem<?> system, Placement placement, EventClient client) {
    this.placement = placement;
    this.client = client;
    this.clock = ClusterClock.get(system);
    this.hasRegion =
        new TypedService<>(
            placement.node(),
            "raft-shard-regions/1",
            String.class,
            Boolean.class,
            type -> CompletableFuture.completedStage(ShardRegions.hasRegion(system, type)));
  }

  /**
   * Fails with an {@link IllegalStateException} if the type is in use, or may be.
   *
   * @param type with its namespace. Cluster Sharding knows none, so a region counts for all
   * @param minIdle the time for which the type must not have been written; zero for no such check
   * @param timeout for each request
   */
  public CompletionStage<Void> requireRetired(String type, Duration minIdle, Duration timeout) {
    return requireNoRegion(Namespace.local(type), timeout)
        .thenCompose(none -> requireIdle(type, minIdle, timeout));
  }

  private CompletionStage<List<Void>> requireNoRegion(String type, Duration timeout) {
    var nodes = placement.roster();
    if (nodes.isEmpty() && placement.node().isPresent()) {
      return CompletableFuture.failedStage(
          refusal("this node does not know the cluster yet. Try again later."));
    }
    var checks = new ArrayList<CompletionStage<Void>>();
    nodes.forEach(
        (name, node) -> {
          if (!node.hasStopped()) {
            checks.add(requireNoRegionOn(name, node.address(), type, timeout));
          }
        });
    return Stages.all(checks);
  }

  private CompletionStage<Void> requireNoRegionOn(
      String name, Address address, String type, Duration timeout) {
    return hasRegion
        .call(Optional.of(address), type, timeout)
        .handle(
            (runs, failure) -> {
              if (failure != null) {
                throw refusal(
                    "node "
                        + name
                        + " has not said whether it runs "
                        + type
                        + ". Try again through a storing node, when all members are reachable.");
              } else if (runs) {
                throw refusal(
                    "Cluster Sharding runs "
                        + type
                        + " on node "
                        + name
                        + ". First deploy a version that does not start it, on all nodes.");
              }
              return null;
            });
  }

  private CompletionStage<Void> requireIdle(String type, Duration minIdle, Duration timeout) {
    if (minIdle.isZero()) {
      return CompletableFuture.completedStage(null);
    }
    return new RecentWrites(client, clock, timeout)
        .anyOf(type, minIdle)
        .thenAccept(
            write -> {
              if (write.isPresent()) {
                throw refusal(
                    write.get().persistenceId()
                        + " was written at "
                        + Instant.ofEpochMilli(write.get().timestamp())
                        + ", so the type may still be in use. Stop its actors, and wait until it"
                        + " has been idle for "
                        + SettingsReader.text(minIdle)
                        + ". If you are sure that none runs, pass a shorter time (`ctl remove-type"
                        + " --min-idle`).");
              }
            });
  }

  private static IllegalStateException refusal(String reason) {
    return new IllegalStateException("The removal is refused: " + reason);
  }
}
