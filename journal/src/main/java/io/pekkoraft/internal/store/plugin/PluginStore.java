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
import scala.jdk.javaapi.OptionConverters;
import scala.util.Try;

/**
 * Gives one persistence plugin access to the event store. It combines the settings of the plugin's
 * configuration section, such as its namespace and dispatcher, with the {@link PluginServices} that
 * all plugins of the actor system share. This class is thread-safe.
 */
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

  /**
   * Creates an instance for a plugin from the configuration section and the configuration path that
   * Pekko passes to the plugin's constructor.
   */
  public static PluginStore of(ClassicActorSystemProvider system, Config section, String path) {
    return new PluginStore(PluginServices.get(system), section, path);
  }

  /**
   * Creates an instance for the plugin with the given id, for code outside the plugin that works on
   * the plugin's data.
   *
   * @throws IllegalArgumentException if the configuration section {@code pluginId} is missing, or
   *     does not define one of this library's replicated plugins
   */
  public static PluginStore of(ClassicActorSystemProvider system, String pluginId) {
    var config = system.classicSystem().settings().config();
    if (!config.hasPath(pluginId)
        || !PluginSections.definesPlugin(config.getObject(pluginId), "")) {
      throw new IllegalArgumentException(pluginId + " is not the id of a replicated plugin.");
    }
    return of(system, config.getConfig(pluginId), pluginId);
  }

  /** Creates an instance for the default journal, {@code pekko-raft.persistence.journal}. */
  public static PluginStore get(ClassicActorSystemProvider system) {
    var config = system.classicSystem().settings().config();
    return of(system, config.getConfig(PluginSections.JOURNAL), PluginSections.JOURNAL);
  }

  /**
   * Returns the namespace of the plugin, which separates one tenant's data from that of other
   * tenants in the same event store. Callers must qualify persistence ids, entity types and tags
   * with this namespace before they use them in requests.
   *
   * @throws IllegalArgumentException if the plugin's section has no valid namespace. This can
   *     happen if the application has passed the section to Pekko at run time, instead of defining
   *     it in the actor system's configuration. The error is thrown here and not in the plugin's
   *     constructor, because a plugin that fails to start would never reply to the persistent
   *     actors that use it
   */
  public Namespace namespace() {
    return namespace.get();
  }

  /** Returns the {@link #namespace}, or empty if the plugin's section has no valid namespace. */
  public Optional<Namespace> validNamespace() {
    return OptionConverters.toJava(namespace.toOption());
  }

  public SnapshotNamespaces snapshotNamespaces() {
    return shared.snapshotNamespaces;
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

  /**
   * Returns the time for which a request to the event store is retried before it fails ({@code
   * pekko-raft.persistence.timeout}).
   */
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

  /**
   * Returns the executor on which the journal and the snapshot store serialize values. Each of
   * these plugins has only one actor, which a slow serializer must not block.
   */
  public Executor serializers() {
    return shared.serializers;
  }

  /**
   * Serializes a value, and checks that it can be deserialized again. The check is skipped if the
   * serializer is one of this library's {@code ManifestSerializer}s.
   */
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

  /**
   * Applies the plugin's timeout to the result of a serializer. Without a timeout, an {@code
   * AsyncSerializer} that never completes would block all later calls for the same persistence id.
   */
  private <R> CompletableFuture<R> bounded(CompletableFuture<R> result) {
    return result.isDone()
        ? result
        : SystemClock.of(shared.system)
            .orTimeout(result, shared.timeout)
            .whenCompleteAsync((value, failure) -> {}, executor);
  }

  /**
   * Sends a request to the event store with the plugin's timeout. See {@link EventClient#ask}.
   * Callbacks on the returned stage must not run serializers or other application code.
   */
  public <R> CompletionStage<R> ask(IdRequest<R> request) {
    return client().ask(request, shared.timeout);
  }

  /**
   * Returns the counters that record the writes for the entity type of the given persistence id.
   */
  public EntityTraffic.Counters countersOf(String persistenceId) {
    return shared.traffic.of(PersistenceIds.typeOf(persistenceId));
  }

  /**
   * Returns the plugin's {@code replay-dispatcher}, which is used for deserialization and for the
   * application's callbacks.
   */
  public Executor executor() {
    return executor;
  }

  /**
   * Returns a stage that has the same outcome as {@code stage}, and is safe for the application's
   * callbacks. It completes on {@link #executor} and in the caller's trace context.
   */
  @Override
  public <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    var result = new CompletableFuture<R>();
    stage.whenCompleteAsync(TraceContext.wrap(LocalAsk.completing(result)), executor);
    return result;
  }

  /**
   * Converts a stage to a Scala future. Unlike Scala's own conversion, this method unwraps a {@code
   * CompletionException}, so the future fails with the original cause.
   */
  public static <R> scala.concurrent.Future<R> toScala(CompletionStage<R> stage) {
    var promise = scala.concurrent.Promise.<R>apply();
    stage.whenComplete(
        TraceContext.wrap((result, failure) -> {
          if (failure == null) {
            promise.success(result);
          } else {
            promise.failure(ExceptionCauses.unwrapped(failure));
          }
        }));
    return promise.future();
  }
}
