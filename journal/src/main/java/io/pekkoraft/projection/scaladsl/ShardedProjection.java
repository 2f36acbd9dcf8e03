package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.projection.javadsl.ShardedProjection.Factory;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.ShardedDaemonProcessSettings;

/**
 * Runs a projection as several instances that each read a range of Pekko's 1024 slices, and
 * distributes the instances over the cluster. This class is the Scala API for {@link
 * io.pekkoraft.projection.javadsl.ShardedProjection}. Pass the factory as {@code (id, minSlice,
 * maxSlice) => projection}. The {@code id} is the {@code ProjectionId} for the projection. It
 * consists of the name that is passed to {@code init} and, as its key, the instance's range of
 * slices, such as {@code 0-255}. The range includes {@code maxSlice}.
 */
public final class ShardedProjection {
  private ShardedProjection() {}

  /**
   * Starts the instances of a projection on the nodes of the cluster, with the default settings of
   * {@code ShardedDaemonProcess}.
   *
   * <p>On every node, call this method once per projection, not once per entity type. A projection
   * has only one source, so to read several entity types, create one source for all of them with
   * {@link RaftProjection#eventsBySlices}.
   *
   * @param name the name of the projection. If the projection fills a view (a read model that is
   *     kept in the event store), this must be the name of the view
   * @param instances the number of instances, from 1 to 1024
   * @throws IllegalArgumentException if the name is invalid, or the number of instances is out of
   *     range
   * @throws IllegalStateException if {@code init} has already succeeded with this name in this
   *     actor system
   */
  public static void init(ActorSystem<?> system, String name, int instances, Factory factory) {
    io.pekkoraft.projection.javadsl.ShardedProjection.init(system, name, instances, factory);
  }

  /**
   * Starts the instances of a projection with the given settings, such as the role of the nodes
   * that run the instances. The other parameters and the exceptions are the same as for the {@code
   * init} method without settings.
   */
  public static void init(
      ActorSystem<?> system,
      String name,
      int instances,
      ShardedDaemonProcessSettings settings,
      Factory factory) {
    io.pekkoraft.projection.javadsl.ShardedProjection.init(
        system, name, instances, settings, factory);
  }
}
