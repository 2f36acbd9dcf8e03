package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.RaftSettings;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.sharding.placement.PlacementTable.EntityType;
import io.pekkoraft.sharding.GroupCountMismatchException;
import io.pekkoraft.sharding.ShardingSettings;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/** The entity types that this node has started. Thread-safe. */
final class StartedTypes {
  private final Map<String, StartedType> types = new ConcurrentHashMap<>();

  /** Why this node must not use its store; empty if it may. */
  private volatile Optional<String> refusalReason = Optional.empty();

  /**
   * An entity type that this node has started.
   *
   * @param machine creates the state machine of a peer
   * @param placed completes when this node has a placement table that contains the type with the
   *     configured number of groups; never fails
   * @param ready completes when the type is placed and this node's store, if it has one, is open;
   *     fails if the table has a different number of groups, or if this node must not use its store
   */
  record StartedType(
      String name,
      ShardingSettings settings,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings raft,
      CompletableFuture<Done> placed,
      CompletableFuture<Done> ready) {
    StartedType(
        String name,
        ShardingSettings settings,
        Supplier<? extends StateMachine<?>> machine,
        RaftSettings raft) {
      this(name, settings, machine, raft, new CompletableFuture<>(), new CompletableFuture<>());
    }

    /** The numbers of groups and replicas that this node is configured for. */
    EntityType layout() {
      return new EntityType(settings.groups(), settings.replicas());
    }

    private void updatePlacement(PlacementTable table) {
      var stored = table.types().get(name);
      if (stored != null && stored.groups() == settings.groups()) {
        placed.complete(Done.done());
      }
    }

    private void updateReadiness(PlacementTable table) {
      var stored = table.types().get(name);
      if (stored != null && stored.groups() == settings.groups()) {
        ready.complete(Done.done());
      } else if (stored != null) {
        ready.completeExceptionally(
            new GroupCountMismatchException(name, stored.groups(), settings));
      }
    }

    private void refuse(String reason) {
      ready.completeExceptionally(new IllegalStateException(reason));
    }
  }

  void add(StartedType type) {
    types.put(type.name(), type);
    refusalReason.ifPresent(type::refuse);
  }

  /** The type of a group; empty while this node has not started it. */
  Optional<StartedType> of(String group) {
    return Optional.ofNullable(types.get(PlacementTable.typeOf(group)));
  }

  SortedMap<String, EntityType> layouts() {
    var layouts = new TreeMap<String, EntityType>();
    types.forEach((name, type) -> layouts.put(name, type.layout()));
    return layouts;
  }

  /** The highest number of replicas for each group among the types; 0 if no type is started. */
  int maxReplicas() {
    return types.values().stream().mapToInt(type -> type.layout().replicas()).max().orElse(0);
  }

  /** Fails the {@code ready} future of all types, also of those that are added later. */
  void refuse(String reason) {
    refusalReason = Optional.of(reason);
    types.values().forEach(type -> type.refuse(reason));
  }

  /** Completes the {@code placed} future of each type that the table contains. */
  void updatePlacement(PlacementTable table) {
    types.values().forEach(type -> type.updatePlacement(table));
  }

  /** Completes or fails the {@code ready} future of each type that the table contains. */
  void updateReadiness(PlacementTable table) {
    types.values().forEach(type -> type.updateReadiness(table));
  }
}
