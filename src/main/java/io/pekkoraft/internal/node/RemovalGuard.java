package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.cluster.ShardRegions;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.ops.repair.CleanupRun;
import io.pekkoraft.internal.store.EntityInventory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Keeps an operator from deleting many entities that are in use by mistake. Neither of its two
 * checks suffices alone: a sharded type may be idle for days, and a persistent actor may run
 * without Cluster Sharding, or under another type name. Thread-safe.
 */
public final class RemovalGuard {
  private static final Duration MIN_IDLE = Duration.ofHours(1);

  private final Placement placement;
  private final ClusterClock clock;
  private final TypedService<Empty, Regions> regions;

  record Regions(List<String> types) {}

  RemovalGuard(ActorSystem<?> system, Placement placement) {
    this.placement = placement;
    this.clock = ClusterClock.get(system);
    this.regions =
        new TypedService<>(
            placement.node(),
            "raft-shard-regions/2",
            Empty.class,
            Regions.class,
            request -> CompletableFuture.completedStage(new Regions(ShardRegions.typesOf(system))));
  }

  /**
   * Throws an {@link IllegalStateException} if any of the entities is in use, or may be. It blocks.
   *
   * @param timeout for each node
   */
  public void requireUnused(List<EntityInventory> entities, Duration timeout) {
    var nodes = placement.roster();
    if (nodes.isEmpty() && placement.node().isPresent()) {
      throw refusal("this node does not know the cluster yet. Try again later.");
    }
    nodes.forEach(
        (name, node) -> {
          for (var type :
              node.hasStopped() ? List.<String>of() : typesOn(name, node.address(), timeout)) {
            if (entities.stream().anyMatch(entity -> mayHaveType(entity.id(), type))) {
              throw inUse("Cluster Sharding runs " + type + " on node " + name);
            }
          }
        });
    for (var entity : entities) {
      if (CleanupRun.isYoungerThan(MIN_IDLE, entity, clock)) {
        throw inUse(entity.id() + " was written at " + Instant.ofEpochMilli(entity.writtenAt()));
      }
    }
  }

  /**
   * Cluster Sharding knows no namespace, so a region counts for all. An id without a type, such as
   * {@code customer-17}, counts for the types with which it begins.
   */
  private static boolean mayHaveType(String qualifiedId, String type) {
    var id = Namespace.local(qualifiedId);
    var own = PersistenceIds.typeOf(id);
    return own.isEmpty()
        ? id.regionMatches(/* ignoreCase= */ true, 0, type, 0, type.length())
        : own.equals(type);
  }

  private List<String> typesOn(String name, Address address, Duration timeout) {
    try {
      return regions.call(Optional.of(address), new Empty(), timeout).join().types();
    } catch (CompletionException e) {
      throw refusal(
          "node "
              + name
              + " has not said which types it runs. Try again through a storing node, when all"
              + " members are reachable.");
    }
  }

  private static IllegalStateException inUse(String evidence) {
    return refusal(evidence + ", so the prefix may be in use. If you mean that, add --in-use.");
  }

  private static IllegalStateException refusal(String reason) {
    return new IllegalStateException("The cleanup is refused: " + reason);
  }
}
