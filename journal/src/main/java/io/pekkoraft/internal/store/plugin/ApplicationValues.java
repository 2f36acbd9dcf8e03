package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Converts the application's objects to stored payloads and back, and hands results over to threads
 * on which the application's callbacks may run. {@link PluginStore} implements this interface.
 */
public interface ApplicationValues {
  /** Serializes a value. See {@link PayloadCodec#encodeAsync(Object, Consumer)}. */
  CompletableFuture<Payload> encode(Object value, Consumer<Object> onReadBack);

  /** Deserializes a payload. See {@link PayloadCodec#decodeAsync}. */
  CompletionStage<Object> decode(Payload payload);

  /**
   * Describes how a row of a view (a read model that is kept in the event store) differs from its
   * deserialized copy, or returns empty if no difference is found. See {@link
   * PayloadCodec#differenceOfRow}.
   */
  Optional<String> differenceOfRow(Object row, Object readBack);

  boolean hasAsyncSerializerFor(Object value);

  /**
   * Returns a stage that has the same outcome as {@code stage}, but completes on a thread on which
   * the application's callbacks may run.
   */
  <R> CompletionStage<R> forCaller(CompletionStage<R> stage);
}
