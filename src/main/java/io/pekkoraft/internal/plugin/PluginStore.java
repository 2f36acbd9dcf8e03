package io.pekkoraft.internal.plugin;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.entity.PayloadCodec;
import io.pekkoraft.internal.entity.region.EntityGroups;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.group.EntityTraffic;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/** The event store as the plugins of one actor system share it. Thread-safe. */
public final class PluginStore implements Extension {
  private static final ExtensionId<PluginStore> ID = new Id();
  private static final String DISPATCHER =
      "pekko.persistence.dispatchers.default-replay-dispatcher";

  private final EventClient client;
  private final EntityTraffic traffic;
  private final Duration timeout;
  private final Executor executor;
  private final PayloadCodec codec;

  /**
   * Pekko loads this extension at its start, because a node must run its replicas even if no
   * persistent actor runs on it.
   */
  public static final class Id extends ExtensionId<PluginStore> {
    /** Pekko finds the id by this method. */
    public static ExtensionId<PluginStore> getInstance() {
      return ID;
    }

    @Override
    public PluginStore createExtension(ActorSystem<?> system) {
      return new PluginStore(system);
    }
  }

  private PluginStore(ActorSystem<?> system) {
    RaftSharding.get(system); // Names any dependency that is missing.
    this.timeout = system.settings().config().getDuration("pekko-raft.persistence.timeout");
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft.persistence.timeout must be positive, but is "
              + SettingsReader.text(timeout)
              + ".");
    }
    this.executor = system.dispatchers().lookup(DispatcherSelector.fromConfig(DISPATCHER));
    this.codec = new PayloadCodec(system);
    this.traffic = EntityTraffic.get(system);
    this.client = EntityGroups.get(system).client();
  }

  public static PluginStore get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  Feeds feeds() {
    return new Feeds(client, timeout);
  }

  /** Deserializes a payload of an entry. A query reads many ids, so the error names the entry. */
  Object decode(FeedPage.Entry entry, Payload payload) {
    try {
      return codec.decode(payload);
    } catch (Exception e) { // Serializers also throw undeclared checked exceptions.
      throw new IllegalStateException(
          "Event or revision "
              + entry.number()
              + " of "
              + entry.persistenceId()
              + " can't be deserialized on this node: "
              + e,
          e);
    }
  }

  public PayloadCodec codec() {
    return codec;
  }

  /** See {@link EventClient#ask}. Callbacks must not run serializers or other application code. */
  public <R> CompletionStage<R> ask(EventRequest<R> request) {
    return client.ask(request, timeout);
  }

  /** The counters for the writes of a persistence id. */
  EntityTraffic.Counters countersOf(String persistenceId) {
    return traffic.of(EntityGroups.typeOf(persistenceId));
  }

  /** For deserialization, and for callbacks of the application. */
  public Executor executor() {
    return executor;
  }

  /** Unlike Scala's own conversion, this one unwraps a {@code CompletionException}. */
  static <R> scala.concurrent.Future<R> toScala(CompletionStage<R> stage) {
    var promise = scala.concurrent.Promise.<R>apply();
    stage.whenComplete(
        (result, failure) -> {
          if (failure == null) {
            promise.success(result);
          } else {
            promise.failure(Causes.unwrapped(failure));
          }
        });
    return promise.future();
  }
}
