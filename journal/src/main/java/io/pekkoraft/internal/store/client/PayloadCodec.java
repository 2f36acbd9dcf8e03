package io.pekkoraft.internal.store.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.digest.ReadBackComparison;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.raft.serialization.Deserializer;
import io.pekkoraft.internal.store.Payload;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.AsyncSerializer;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serialization$;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.OptionConverters;
import scala.util.Try;

/**
 * Converts the application's values, such as events, snapshots and states, to {@link Payload}s and
 * back, using Pekko Serialization. The values may contain {@code ActorRef}s. The codec also
 * converts the payloads of Jackson serializers to and from JSON for operator tools. This class is
 * thread-safe.
 */
public final class PayloadCodec {
  private final Serialization serialization;
  private final Deserializer deserializer;

  public PayloadCodec(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
    this.deserializer = Deserializer.of(serialization);
  }

  /**
   * Serializes a value, and normally checks that it can be deserialized again, because the payload
   * becomes the only copy of the value. A {@code CborSerializable} must also come back unchanged.
   * This method does not block while an {@code AsyncSerializer} is working.
   *
   * @return the payload. The future fails with {@link CommandRefused} if the serialization or the
   *     check fails
   */
  public CompletableFuture<Payload> encodeAsync(Object value) {
    return encodeAsync(value, readBack -> requireKept(value, readBack));
  }

  private void requireKept(Object value, Object readBack) {
    try {
      RoundTrip.requireKept(serialization.findSerializerFor(value), value, () -> readBack);
    } catch (RoundTripException e) {
      throw new CompletionException(e);
    }
  }

  /**
   * Serializes a value like {@link #encodeAsync(Object)}, but leaves the comparison with the
   * deserialized copy to a callback.
   *
   * @param onReadBack receives the deserialized copy of the value. It is not called if the value's
   *     serializer is one of the library's {@code ManifestSerializer}s, whose output is not checked
   */
  public CompletableFuture<Payload> encodeAsync(Object value, Consumer<Object> onReadBack) {
    return start(() -> withTransportInformation(() -> write(value, onReadBack)))
        .exceptionally(failure -> {
          var described = new ApplicationFailure(ExceptionCauses.unwrapped(failure));
          throw new CommandRefused(
              CommandRefused.Reason.NOT_SERIALIZABLE,
              RoundTripException.messageOr(
                  described.getCause(),
                  value.getClass().getName()
                      + " can't be serialized and read back ("
                      + described.getMessage()
                      + "). Make it a record that implements CborSerializable, or bind a serializer"
                      + " to its class."),
              described.getCause());
        });
  }

  private CompletionStage<Payload> write(Object value, Consumer<Object> onReadBack) {
    var serializer = serialization.findSerializerFor(value);
    var manifest = Serializers.manifestFor(serializer, value);
    if (serializer instanceof AsyncSerializer async) {
      return toJava(async.toBinaryAsync(value))
          .thenApply(bytes -> new Payload(serializer.identifier(), manifest, Bytes.wrap(bytes)))
          .thenCompose(
              payload -> decodeAsync(payload).thenAccept(onReadBack).thenApply(done -> payload));
    }
    var bytes = serializer.toBinary(value);
    Optional.ofNullable(deserializer.requireReadable(bytes, serializer, manifest))
        .ifPresent(onReadBack);
    return CompletableFuture.completedFuture(
        new Payload(serializer.identifier(), manifest, Bytes.wrap(bytes)));
  }

  /**
   * Describes how a row of a view (a read model that is kept in the event store) differs from the
   * copy that results from serializing and deserializing it. Returns empty if no difference is
   * found, or if the row's serializer is not a Jackson serializer. See {@link
   * ReadBackComparison#differenceOfRow}.
   */
  public Optional<String> differenceOfRow(Object row, Object readBack) {
    return ReadBackComparison.differenceOfRow(serialization.findSerializerFor(row), row, readBack);
  }

  /**
   * Deserializes a payload, and blocks until the value is available. If the deserialization fails,
   * this method throws the serializer's exception.
   */
  public Object decode(Payload payload) {
    return CompletionStages.await(decodeAsync(payload));
  }

  /**
   * Deserializes a payload like {@link #decode}, but does not block while an {@code
   * AsyncSerializer} is working. A failure is reported through the future instead of being thrown.
   */
  public CompletableFuture<Object> decodeAsync(Payload payload) {
    var bytes = payload.bytes().toArray();
    var serializer = serialization.serializerByIdentity().get(payload.serializerId());
    return start(() ->
        serializer.isDefined() && serializer.get() instanceof AsyncSerializer async
            ? toJava(
                withTransportInformation(() -> async.fromBinaryAsync(bytes, payload.manifest())))
            : CompletableFuture.completedFuture(
                deserializer.read(bytes, payload.serializerId(), payload.manifest())));
  }

  private <R> R withTransportInformation(Supplier<R> call) {
    return Serialization$.MODULE$.withTransportInformation(serialization.system(), call::get);
  }

  /** Runs {@code call}, and converts anything that it throws into a failed future. */
  private static <R> CompletableFuture<R> start(Supplier<CompletionStage<R>> call) {
    return CompletableFuture.completedFuture(call).thenCompose(Supplier::get);
  }

  /**
   * Converts a Scala future to a Java stage, whose dependent stages normally run on the thread that
   * completes the future. Scala's own conversion would run them in the common {@code ForkJoinPool}.
   */
  public static <R> CompletionStage<R> toJava(scala.concurrent.Future<R> future) {
    var result = new CompletableFuture<R>();
    future.onComplete(
        outcome -> outcome.fold(result::completeExceptionally, result::complete),
        ExecutionContext.fromExecutor(Runnable::run));
    return result;
  }

  /**
   * Returns true if any serializer of the actor system is an {@code AsyncSerializer}. If there is
   * no such serializer, every future that this codec returns is already complete.
   */
  public boolean hasAsyncSerializer() {
    return serialization.serializerByIdentity().values().exists(AsyncSerializer.class::isInstance);
  }

  public boolean hasAsyncSerializerFor(Object value) {
    return Try.apply(() -> serialization.findSerializerFor(value))
        .toOption()
        .exists(AsyncSerializer.class::isInstance);
  }

  /**
   * Returns a function that applies an operator's edit to a stored payload. The argument {@code
   * json} is an edited version of the result of {@link #json}, and the function maps the old
   * payload to the new payload.
   *
   * <p>Everything that was not edited should stay as it was. For that reason the edit is applied to
   * the JSON tree and not to an instance of the value's class, which could drop unknown fields, add
   * default values and round numbers. The returned function blocks.
   *
   * @throws IllegalArgumentException if the serializer is not a Jackson serializer
   */
  public UnaryOperator<Payload> editTo(int serializerId, String manifest, JsonNode json) {
    var mapper =
        mapperOf(serializerId)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "Serializer " + serializerId + " does not write JSON."));
    return old -> {
      var tree =
          JsonEdit.apply(PayloadJson.readExactly(mapper, old), json, PayloadJson.isBinary(mapper));
      var bytes = Bytes.wrap(ApplicationCode.call(() -> mapper.writeValueAsBytes(tree)));
      var literal = new Payload(serializerId, manifest, bytes);
      // Prefer the serializer's own output if it has the same content, because the serializer may
      // compress it.
      return rewritten(literal)
          .filter(it -> it.serializerId() == serializerId && it.manifest().equals(manifest))
          .filter(it -> PayloadJson.isSame(mapper, it, literal))
          .orElse(literal);
    };
  }

  /**
   * Deserializes a payload and serializes the value again. Returns the new payload, or empty if
   * either step fails. This method blocks.
   */
  public Optional<Payload> rewritten(Payload payload) {
    return decodeAsync(payload)
        .thenCompose(this::encodeAsync)
        .handle((written, failure) -> Optional.ofNullable(written))
        .join();
  }

  private Optional<ObjectMapper> mapperOf(int serializerId) {
    return OptionConverters.toJava(serialization.serializerByIdentity().get(serializerId))
        .flatMap(JacksonSerializers::mapperOf);
  }

  /**
   * Returns the payload as JSON, with the full precision of its numbers, or empty if the payload
   * was not written by a Jackson serializer.
   */
  public Optional<JsonNode> json(Payload payload) {
    return mapperOf(payload.serializerId()).map(mapper -> PayloadJson.read(mapper, payload));
  }
}
