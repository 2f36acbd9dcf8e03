package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** How the application's objects become payloads, and how results get back to its threads. */
public interface ApplicationValues {
  /** See {@link PayloadCodec#encodeAsync(Object, Consumer)}. */
  CompletableFuture<Payload> encode(Object value, Consumer<Object> onReadBack);

  /** See {@link PayloadCodec#decodeAsync}. */
  CompletionStage<Object> decode(Payload payload);

  /** See {@link PayloadCodec#differenceOfRow}. */
  Optional<String> differenceOfRow(Object row, Object readBack);

  boolean hasAsyncSerializerFor(Object value);

  /** Completes on a thread that the application's callbacks may use. */
  <R> CompletionStage<R> forCaller(CompletionStage<R> stage);
}
