package io.pekkoraft.internal.store.plugin;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.pekko.TraceContext;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.reader.NodeReaders;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.DispatcherSelector;
import scala.util.Try;

/** The event store as one plugin uses it, with the settings of its section. Thread-safe. */
public final class PluginStore implements ApplicationValues {
  private static final String DISPATCHER = "replay-dispatcher";

  private final PluginServices shared;
  private final Try<Namespace> namespace;
  private final SkipList skipList;
  private final Executor executor;

  private PluginStore(PluginServices shared, Config section, String path) {
    this.shared = shared;
    this.namespace = Try.apply(() -> shared.sections.namespaceOf(path, section));
    this.skipList = SkipList.of(path, section);
    var defaults =
        shared.system.settings().config().getConfig("pekko.persistence.journal-plugin-fallback");
    var dispatcher = section.withFallback(defaults).getString(DISPATCHER);
    this.executor = shared.system.dispatchers().lookup(DispatcherSelector.fromConfig(dispatcher));
  }

  /** Takes the arguments that Pekko passes to a plugin. */
  public static PluginStore of(ClassicActorSystemProvider system, Config section, String path) {
    return new PluginStore(PluginServices.get(system), section, path);
  }

  /**
   * For a tool that works on the data of a plugin.
   *
   * @throws IllegalArgumentException unless the id is that of a replicated plugin
   */
  public static PluginStore of(ClassicActorSystemProvider system, String pluginId) {
    var config = system.classicSystem().settings().config();
    if (!config.hasPath(pluginId)
        || !PluginSections.definesPlugin(config.getObject(pluginId), "")) {
      throw new IllegalArgumentException(pluginId + " is not the id of a replicated plugin.");
    }
    return of(system, config.getConfig(pluginId), pluginId);
  }

  /** For the default journal. */
  public static PluginStore get(ClassicActorSystemProvider system) {
    var config = system.classicSystem().settings().config();
    return of(system, config.getConfig(PluginSections.JOURNAL), PluginSections.JOURNAL);
  }

  /**
   * Requests carry qualified names.
   *
   * @throws IllegalArgumentException if the section was passed at run time, and is refused. If the
   *     plugin's constructor threw instead, its actors would get no answer
   */
  public Namespace namespace() {
    return namespace.get();
  }

  public SkipList skipList() {
    return skipList;
  }

  public EventClient client() {
    return shared.client();
  }

  public ClusterClock clock() {
    return shared.clock();
  }

  public NodeReaders readers() {
    return shared.readers();
  }

  /** How long a request is repeated. */
  public Duration timeout() {
    return shared.timeout;
  }

  public CompletionStage<Optional<Object>> decodeIfPresent(Optional<Payload> payload) {
    return CompletionStages.mapIfPresent(payload, this::decode);
  }

  public boolean hasAsyncSerializer() {
    return shared.codec.hasAsyncSerializer();
  }

  @Override
  public boolean hasAsyncSerializerFor(Object value) {
    return shared.codec.hasAsyncSerializerFor(value);
  }

  public RecoveryPrefetch prefetch() {
    return shared.prefetch;
  }

  public SeenRepairs repairs() {
    return shared.repairs;
  }

  public SequenceGaps gaps() {
    return shared.gaps;
  }

  /** Runs the steps that serialize. A slow serializer must not hold up the plugin's one actor. */
  public Executor serializers() {
    return shared.serializers;
  }

  /** Serializes a value, and checks that it can be read back. */
  public CompletableFuture<Payload> encode(Object value) {
    return bounded(shared.codec.encodeAsync(value));
  }

  @Override
  public CompletableFuture<Payload> encode(Object value, Consumer<Object> onReadBack) {
    return bounded(shared.codec.encodeAsync(value, onReadBack));
  }

  @Override
  public CompletionStage<Object> decode(Payload payload) {
    return bounded(shared.codec.decodeAsync(payload));
  }

  @Override
  public Optional<String> differenceOfRow(Object row, Object readBack) {
    return shared.codec.differenceOfRow(row, readBack);
  }

  /** An {@code AsyncSerializer} that never answers would hold up all later calls for its id. */
  private <R> CompletableFuture<R> bounded(CompletableFuture<R> result) {
    return result.isDone()
        ? result
        : SystemClock.of(shared.system)
            .orTimeout(result, shared.timeout)
            .whenCompleteAsync((value, failure) -> {}, executor);
  }

  /** See {@link EventClient#ask}. Callbacks must not run serializers or other application code. */
  public <R> CompletionStage<R> ask(IdRequest<R> request) {
    return client().ask(request, shared.timeout);
  }

  /** The counters for the writes of a persistence id. */
  public EntityTraffic.Counters countersOf(String persistenceId) {
    return shared.traffic.of(PersistenceIds.typeOf(persistenceId));
  }

  /** For deserialization, and for callbacks of the application. */
  public Executor executor() {
    return executor;
  }

  /** Completes on the executor and in the caller's trace, for callbacks of the application. */
  @Override
  public <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    var result = new CompletableFuture<R>();
    stage.whenCompleteAsync(TraceContext.wrap(LocalAsk.completing(result)), executor);
    return result;
  }

  /** Unlike Scala's own conversion, this one unwraps a {@code CompletionException}. */
  public static <R> scala.concurrent.Future<R> toScala(CompletionStage<R> stage) {
    var promise = scala.concurrent.Promise.<R>apply();
    stage.whenComplete(
        TraceContext.wrap(
            (result, failure) -> {
              if (failure == null) {
                promise.success(result);
              } else {
                promise.failure(ExceptionCauses.unwrapped(failure));
              }
            }));
    return promise.future();
  }
}
