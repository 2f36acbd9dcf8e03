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
 * Prevents an operator's cleanup that selects entities by a prefix of their persistence ids from
 * accidentally deleting entities that the application still uses.
 *
 * <p>The guard makes two checks on each entity that is to be deleted: no node may run a Cluster
 * Sharding region for the entity's type, and the entity must not have data that was written in the
 * last hour. Neither check is sufficient alone. A sharded type may be idle for days, and a
 * persistent actor may run without Cluster Sharding, or in a region whose type name differs from
 * the type in its persistence id. Thread-safe.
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
   * Throws an {@link IllegalStateException} if any of the entities appears to be in use, or if this
   * cannot be checked, for example because a node does not answer. This method blocks while it
   * queries the nodes.
   *
   * @param timeout how long to wait for the reply of each node
   */
  public void requireUnused(List<EntityInventory> entities, Duration timeout) {
    var nodes = placement.roster();
    if (nodes.isEmpty() && placement.node().isPresent()) {
      throw refusal("this node does not know the cluster yet. Try again later.");
    }
    nodes.forEach((name, node) -> {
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
   * Returns true if the entity with the given persistence id may belong to the sharded entity type
   * {@code type}. The namespace prefix of the id is ignored, because Cluster Sharding has no
   * namespaces, so a region may serve entities of any namespace. An id without an entity type, such
   * as {@code customer-17}, matches every type name that it starts with, ignoring case.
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
              + " has not reported which entity types it runs in Cluster Sharding. When all members"
              + " are reachable, try again through a node that has a data directory.");
    }
  }

  private static IllegalStateException inUse(String evidence) {
    return refusal(
        evidence
            + ", so the entities with this prefix may be in use. To delete them anyway, add"
            + " --in-use.");
  }

  private static IllegalStateException refusal(String reason) {
    return new IllegalStateException("The cleanup is refused: " + reason);
  }
}
