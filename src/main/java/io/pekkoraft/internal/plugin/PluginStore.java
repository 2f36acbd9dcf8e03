package io.pekkoraft.internal.plugin;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.internal.group.EntityTraffic;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.jspecify.annotations.Nullable;

/** The event store as the plugins of one actor system share it. Thread-safe. */
public final class PluginStore implements Extension {
  private static final ExtensionKey<PluginStore> ID = new ExtensionKey<>(PluginStore::new);
  private static final String DISPATCHER =
      "pekko.persistence.dispatchers.default-replay-dispatcher";

  private final EntityTraffic traffic;
  private final Duration timeout;
  private final Executor executor;
  private final PayloadCodec codec;
  private final SequenceGaps gaps = new SequenceGaps();

  private volatile @Nullable EventClient client;

  private PluginStore(ActorSystem<?> system) {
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
  }

  public static PluginStore get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  /** Called once, while the actor system starts. */
  public void connect(EventClient client) {
    this.client = client;
  }

  public EventClient client() {
    var connected = client;
    if (connected == null) {
      throw new IllegalStateException(
          "The event store has not started with this actor system. Include pekko-raft-persistence"
              + " in its configuration, load that with ConfigFactory.load, and add to Pekko's lists"
              + " of library-extensions with += instead of replacing them.");
    }
    return connected;
  }

  /** How long a request is repeated. */
  public Duration timeout() {
    return timeout;
  }

  /** Deserializes a payload of an entry. A query reads many ids, so the error names the entry. */
  public Object decode(FeedPage.Entry entry, Payload payload) {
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

  public SequenceGaps gaps() {
    return gaps;
  }

  public PayloadCodec codec() {
    return codec;
  }

  /** See {@link EventClient#ask}. Callbacks must not run serializers or other application code. */
  public <R> CompletionStage<R> ask(EventRequest<R> request) {
    return client().ask(request, timeout);
  }

  /** The counters for the writes of a persistence id. */
  public EntityTraffic.Counters countersOf(String persistenceId) {
    return traffic.of(PersistenceIds.typeOf(persistenceId));
  }

  /** For deserialization, and for callbacks of the application. */
  public Executor executor() {
    return executor;
  }

  /** Unlike Scala's own conversion, this one unwraps a {@code CompletionException}. */
  public static <R> scala.concurrent.Future<R> toScala(CompletionStage<R> stage) {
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
