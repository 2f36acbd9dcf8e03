package io.pekkoraft.internal.store.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.digest.ReadBackComparison;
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

/** Serializes events and states, which may contain {@code ActorRef}s. Thread-safe. */
public final class PayloadCodec {
  private final Serialization serialization;
  private final Deserializer deserializer;

  public PayloadCodec(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
    this.deserializer = Deserializer.of(serialization);
  }

  /**
   * Serializes a value and checks that it can be read back, because the payload becomes its only
   * copy. Does not wait for an {@code AsyncSerializer}.
   *
   * @return fails with {@link CommandRefused} if either step fails
   */
  public CompletableFuture<Payload> encodeAsync(Object value) {
    return encodeAsync(value, readBack -> {});
  }

  /**
   * @param onReadBack gets the value as it was read back, unless that is a type of the library
   */
  public CompletableFuture<Payload> encodeAsync(Object value, Consumer<Object> onReadBack) {
    return start(() -> withTransportInformation(() -> write(value, onReadBack)))
        .exceptionally(
            failure -> {
              var described = new ApplicationFailure(ExceptionCauses.unwrapped(failure));
              throw new CommandRefused(
                  CommandRefused.Reason.NOT_SERIALIZABLE,
                  value.getClass().getName()
                      + " can't be serialized and read back ("
                      + described.getMessage()
                      + "). Make it a record that implements CborSerializable, or bind a serializer"
                      + " to its class.",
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
   * Describes how a row of a view differs from the copy that its serializer has read back; empty if
   * it does not. A row may have rounded times, because all readers get the same stored copy.
   */
  public Optional<String> differenceOfRow(Object row, Object readBack) {
    return ReadBackComparison.differenceOfRow(serialization.findSerializerFor(row), row, readBack);
  }

  /** Deserializes a value, or throws the exception of its serializer. */
  public Object decode(Payload payload) {
    return CompletionStages.await(decodeAsync(payload));
  }

  /** Like {@link #decode}, but does not wait for an {@code AsyncSerializer}, and does not throw. */
  public CompletableFuture<Object> decodeAsync(Payload payload) {
    var bytes = payload.bytes().toArray();
    var serializer = serialization.serializerByIdentity().get(payload.serializerId());
    return start(
        () ->
            serializer.isDefined() && serializer.get() instanceof AsyncSerializer async
                ? toJava(
                    withTransportInformation(
                        () -> async.fromBinaryAsync(bytes, payload.manifest())))
                : CompletableFuture.completedFuture(
                    deserializer.read(bytes, payload.serializerId(), payload.manifest())));
  }

  private <R> R withTransportInformation(Supplier<R> call) {
    return Serialization$.MODULE$.withTransportInformation(serialization.system(), call::get);
  }

  /** Turns whatever the call throws into a failed result. */
  private static <R> CompletableFuture<R> start(Supplier<CompletionStage<R>> call) {
    return CompletableFuture.completedFuture(call).thenCompose(Supplier::get);
  }

  /** Scala's own conversion would run all dependent stages in the common pool. */
  public static <R> CompletionStage<R> toJava(scala.concurrent.Future<R> future) {
    var result = new CompletableFuture<R>();
    future.onComplete(
        outcome -> outcome.fold(result::completeExceptionally, result::complete),
        ExecutionContext.fromExecutor(Runnable::run));
    return result;
  }

  /** If not, each result of this codec is complete when it is returned. */
  public boolean hasAsyncSerializer() {
    return serialization.serializerByIdentity().values().exists(AsyncSerializer.class::isInstance);
  }

  public boolean hasAsyncSerializerFor(Object value) {
    return Try.apply(() -> serialization.findSerializerFor(value))
        .toOption()
        .exists(AsyncSerializer.class::isInstance);
  }

  /**
   * The payload that results from an edit of the {@link #json} of another. Whatever was not edited
   * stays as it was. So the value does not pass through its class, which would drop unknown fields,
   * add defaults and round numbers. It blocks.
   *
   * @throws IllegalArgumentException if the serializer is not one of Jackson
   */
  public UnaryOperator<Payload> editTo(int serializerId, String manifest, JsonNode json) {
    var mapper =
        mapperOf(serializerId)
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "Serializer " + serializerId + " does not write JSON."));
    return old -> {
      var tree =
          JsonEdit.apply(PayloadJson.readExactly(mapper, old), json, PayloadJson.isBinary(mapper));
      var bytes = Bytes.wrap(ApplicationCode.call(() -> mapper.writeValueAsBytes(tree)));
      var literal = new Payload(serializerId, manifest, bytes);
      // The serializer's own form may be compressed.
      return rewritten(literal)
          .filter(it -> it.serializerId() == serializerId && it.manifest().equals(manifest))
          .filter(it -> PayloadJson.isSame(mapper, it, literal))
          .orElse(literal);
    };
  }

  /** What the serializer writes for the value of a payload; empty if it fails. It blocks. */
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

  /** The payload as JSON, with all digits of its numbers; empty unless Jackson has written it. */
  public Optional<JsonNode> json(Payload payload) {
    return mapperOf(payload.serializerId()).map(mapper -> PayloadJson.read(mapper, payload));
  }
}
