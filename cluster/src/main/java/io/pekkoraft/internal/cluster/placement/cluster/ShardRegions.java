package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.List;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import scala.reflect.ClassTag;

/**
 * Finds out which entity types Cluster Sharding hosts on this node. The library uses this to keep
 * an operator from removing entities that are still in use. The lookup does not start the sharding
 * extension, and also works if Cluster Sharding is not on the class path.
 */
public final class ShardRegions {
  private static final String SHARDING = "org.apache.pekko.cluster.sharding.ClusterSharding";

  private ShardRegions() {}

  /**
   * Returns the names of the entity types for which this node has started a shard region, with
   * either the typed or the classic API. Region proxies are not included.
   */
  public static List<String> typesOf(ActorSystem<?> system) {
    var id = system.dynamicAccess().getObjectFor(SHARDING, ClassTag.Object());
    return id.isSuccess() && system.classicSystem().hasExtension((ExtensionId<?>) id.get())
        ? List.copyOf(ClusterSharding.get(system.classicSystem()).getShardTypeNames())
        : List.of();
  }
}
