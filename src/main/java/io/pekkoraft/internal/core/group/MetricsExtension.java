package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.wal.FactorySetting;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Creates the {@link RaftMetrics} of each peer in this actor system, using the factory that the
 * setting {@code pekko-raft.monitoring.metrics} selects.
 */
public final class MetricsExtension implements Extension {
  private static final ExtensionKey<MetricsExtension> ID =
      new ExtensionKey<>(MetricsExtension::new);

  private final ActorSystem<?> system;
  private final RaftMetrics.Factory factory;

  private MetricsExtension(ActorSystem<?> system) {
    this.system = system;
    this.factory =
        FactorySetting.ofPeers(system, RaftMetrics.Factory.class)
            .orElse((actorSystem, group, peer) -> RaftMetrics.NONE);
    factory.start(system);
  }

  /**
   * Creates and starts the factory, so that an invalid setting is reported before any peer starts.
   *
   * @throws IllegalArgumentException if the factory that {@code pekko-raft.monitoring.metrics}
   *     selects cannot be created, or a setting of the factory has the right type but an invalid
   *     value
   */
  static void initialize(ActorSystem<?> system) {
    ID.apply(system);
  }

  static RaftMetrics createMetrics(ActorSystem<?> system, String group, PeerId peer) {
    var extension = ID.apply(system);
    var metrics = extension.factory.of(extension.system, group, peer);
    return MessageListeners.get(system).observeMetrics(group, peer, metrics);
  }

  static void removeMetrics(ActorSystem<?> system, String group, PeerId peer) {
    if (system.hasExtension(ID)) {
      ID.apply(system).factory.remove(system, group, peer);
    }
  }

  static RaftMetrics.EntityType ofEntityType(ActorSystem<?> system, String type) {
    return ID.apply(system).factory.ofEntityType(system, type);
  }
}
