package io.pekkoraft.projection.javadsl;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.common.util.SupportedStack;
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
 * Runs a projection as several instances that each read a range of Pekko's 1024 slices, and
 * distributes the instances over the cluster with Pekko's {@code ShardedDaemonProcess}. Call {@code
 * init} on every node:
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
 * <p>If the projection is created by {@code RaftProjection}, a rolling deployment may change the
 * number of instances. The old instances run until the last node of the old release has left the
 * cluster, and the new instances then continue each slice from its stored offset. Other kinds of
 * projections do not support this.
 *
 * <p>The application must add the dependency {@code pekko-cluster-sharding-typed}.
 */
public final class ShardedProjection {
  private ShardedProjection() {}

  /**
   * Creates the {@code Projection} for one instance. The factory is called each time that the
   * instance starts on a node.
   */
  @FunctionalInterface
  public interface Factory {
    /**
     * Returns a projection that reads the slices from {@code minSlice} to {@code maxSlice}.
     *
     * @param id the id for the projection. Its key is the range of slices, such as {@code 0-255}
     * @param maxSlice the last slice of the range, inclusive
     */
    Projection<?> create(ProjectionId id, int minSlice, int maxSlice);
  }

  /**
   * Starts the instances of a projection on the nodes of the cluster, with the default settings of
   * {@code ShardedDaemonProcess}.
   *
   * @param name the name of the projection, which must also be the name of its view if it fills a
   *     view (a read model in the event store)
   * @param instances the number of instances, from 1 to 1024
   * @throws IllegalArgumentException if the name is invalid, or the number of instances is out of
   *     range
   * @throws IllegalStateException if {@code init} has already succeeded with this name in this
   *     actor system. A projection has only one source. To read several entity types, use {@link
   *     RaftProjection#eventsBySlices}
   */
  public static void init(ActorSystem<?> system, String name, int instances, Factory factory) {
    init(system, name, instances, ShardedDaemonProcessSettings.create(system), factory);
  }

  /**
   * Starts the instances of a projection like {@link #init(ActorSystem, String, int, Factory)}, but
   * with the given settings, such as the role of the nodes that run the instances.
   */
  public static void init(
      ActorSystem<?> system,
      String name,
      int instances,
      ShardedDaemonProcessSettings settings,
      Factory factory) {
    SupportedStack.requireForProjections();
    Objects.requireNonNull(name, "name must not be null");
    Objects.requireNonNull(factory, "factory must not be null");
    if (instances < 1 || instances > Slices.COUNT) {
      throw new IllegalArgumentException(
          "instances must be from 1 to " + Slices.COUNT + ", but was " + instances + ".");
    }
    // Validate the name here, because with an invalid name each daemon process would fail and
    // restart several times a second.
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
    // Include the number of instances in the name of the daemon processes. Otherwise two releases
    // with different numbers would share their daemon processes: a node could be asked to start an
    // instance number that its release does not have, and during a rolling deployment some slices
    // would have no instance.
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
