package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.List;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import scala.reflect.ClassTag;

/** Asks Cluster Sharding without starting it. The application need not have that module. */
public final class ShardRegions {
  private static final String SHARDING = "org.apache.pekko.cluster.sharding.ClusterSharding";

  private ShardRegions() {}

  /** The types whose regions this node has started, typed or classic. A proxy does not count. */
  public static List<String> typesOf(ActorSystem<?> system) {
    var id = system.dynamicAccess().getObjectFor(SHARDING, ClassTag.Object());
    return id.isSuccess() && system.classicSystem().hasExtension((ExtensionId<?>) id.get())
        ? List.copyOf(ClusterSharding.get(system.classicSystem()).getShardTypeNames())
        : List.of();
  }
}
