package io.pekkoraft.internal.plugin;

import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.internal.group.EntityTraffic;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.jspecify.annotations.Nullable;

/** What the plugins of one actor system share. Thread-safe. */
public final class Plugins implements Extension {
  private static final ExtensionKey<Plugins> ID = new ExtensionKey<>(Plugins::new);

  final ActorSystem<?> system;
  final Duration timeout;
  final PluginSections sections;
  final PayloadCodec codec;
  final EntityTraffic traffic;
  final Executor serializers;
  final SequenceGaps gaps = new SequenceGaps();
  private volatile @Nullable EventClient client;

  private Plugins(ActorSystem<?> system) {
    this.system = system;
    this.timeout = system.settings().config().getDuration("pekko-raft.persistence.timeout");
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft.persistence.timeout must be positive, but is "
              + SettingsReader.text(timeout)
              + ".");
    }
    this.sections = new PluginSections(system.settings().config());
    this.codec = new PayloadCodec(system);
    this.traffic = EntityTraffic.get(system);
    this.serializers = RaftDispatchers.newEntityExecutor(system);
  }

  public static Plugins get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  /** Called once, while the actor system starts. */
  public void connect(EventClient client) {
    this.client = client;
  }

  EventClient client() {
    var connected = client;
    if (connected == null) {
      throw new IllegalStateException(
          "The event store has not started with this actor system. Include pekko-raft-persistence"
              + " in its configuration, load that with ConfigFactory.load, and add to Pekko's lists"
              + " of library-extensions with += instead of replacing them.");
    }
    return connected;
  }
}
