package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.projection.javadsl.ShardedProjection.Factory;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.ShardedDaemonProcessSettings;

/**
 * Divides the slices among the instances of a projection, and spreads those over the cluster. It is
 * the Scala twin of {@link io.pekkoraft.projection.javadsl.ShardedProjection}. Pass the factory as
 * {@code (id, minSlice, maxSlice) => projection}.
 */
public final class ShardedProjection {
  private ShardedProjection() {}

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
    io.pekkoraft.projection.javadsl.ShardedProjection.init(system, name, instances, factory);
  }

  /** The same with settings, such as the role of the nodes that run the instances. */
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
