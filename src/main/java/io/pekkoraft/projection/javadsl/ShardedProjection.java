package io.pekkoraft.projection.javadsl;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.runtime.StoreProjection;
import io.pekkoraft.internal.projection.view.LocalInstances;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.ShardedDaemonProcessSettings;
import org.apache.pekko.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;

/**
 * Divides the slices among the instances of a projection, and spreads those over the cluster with
 * Pekko's {@code ShardedDaemonProcess}. Call it on every node:
 *
 * <pre>{@code
 * ShardedProjection.init(system, "balances", 4, (id, minSlice, maxSlice) ->
 *     RaftProjection.exactlyOnce(
 *         id,
 *         EventSourcedProvider.eventsBySlices(
 *             system, RaftReadJournal.Identifier(), "Account", minSlice, maxSlice),
 *         BALANCES,
 *         Balances::process));
 * }</pre>
 *
 * <p>A rolling deployment may change the number of instances. The old ones run until the last old
 * node has left, and then the new ones continue each slice where it was. That holds only for the
 * projections of {@code RaftProjection}. The application adds {@code pekko-cluster-sharding-typed}.
 */
public final class ShardedProjection {
  private ShardedProjection() {}

  /** Creates the projection of one instance, each time that it starts on a node. */
  @FunctionalInterface
  public interface Factory {
    /**
     * Returns a projection that reads the slices from {@code minSlice} to {@code maxSlice}.
     *
     * @param id for the projection; its key is the range of slices, such as {@code 0-255}
     * @param maxSlice inclusive
     */
    Projection<?> create(ProjectionId id, int minSlice, int maxSlice);
  }

  /**
   * Runs the instances on any nodes.
   *
   * @param name of the projection, and of its view if it has one
   * @param instances from 1 to 1024
   * @throws IllegalArgumentException if the name is invalid, or the number is out of range
   * @throws IllegalStateException if this actor system has initialized the name before. A
   *     projection has one source; for several entity types, see {@link
   *     RaftProjection#eventsBySlices}
   */
  public static void init(ActorSystem<?> system, String name, int instances, Factory factory) {
    init(system, name, instances, ShardedDaemonProcessSettings.create(system), factory);
  }

  /**
   * Like {@link #init(ActorSystem, String, int, Factory)}, with settings such as the role of the
   * nodes that run the instances.
   */
  public static void init(
      ActorSystem<?> system,
      String name,
      int instances,
      ShardedDaemonProcessSettings settings,
      Factory factory) {
    Objects.requireNonNull(name, "name must not be null");
    Objects.requireNonNull(factory, "factory must not be null");
    if (instances < 1 || instances > Slices.COUNT) {
      throw new IllegalArgumentException(
          "instances must be from 1 to " + Slices.COUNT + ", but was " + instances + ".");
    }
    // A daemon would start again and fail with it several times a second.
    StoreProjection.requireValid(ProjectionId.of(name, "0-" + (Slices.COUNT - 1)));
    var local = LocalInstances.get(system);
    if (!local.addSharded(name)) {
      throw new IllegalStateException(
          "ShardedProjection.init was already called for projection "
              + name
              + " on this node. To read several entity types, call it once, with"
              + " RaftProjection.eventsBySlices and a list of the types as the source. For another"
              + " handler, use another name.");
    }
    try {
      startDaemons(system, name, instances, settings, factory);
    } catch (RuntimeException e) {
      local.removeSharded(name);
      throw e;
    }
  }

  private static void startDaemons(
      ActorSystem<?> system,
      String name,
      int instances,
      ShardedDaemonProcessSettings settings,
      Factory factory) {
    // Under one name, the releases would share their daemons: a node would be asked for numbers
    // that it does not have, and during a rollout some slices would have no instance.
    var daemons = name + "-" + instances;
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            daemons,
            instances,
            number -> {
              var minSlice = number * Slices.COUNT / instances;
              var maxSlice = (number + 1) * Slices.COUNT / instances - 1;
              var id = ProjectionId.of(name, minSlice + "-" + maxSlice);
              return ProjectionBehavior.create(factory.create(id, minSlice, maxSlice));
            },
            settings,
            Optional.of(ProjectionBehavior.stopMessage()));
  }
}
