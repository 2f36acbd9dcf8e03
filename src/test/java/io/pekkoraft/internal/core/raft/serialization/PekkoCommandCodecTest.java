package io.pekkoraft.internal.core.raft.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PekkoCommandCodecTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  private final PekkoCommandCodec codec =
      new PekkoCommandCodec(SerializationExtension.get(kit.system()));

  record SerializableCommand(String word) implements CborSerializable {}

  /** A command that Jackson can't serialize, because its getter throws. */
  static final class FailingCommand implements CborSerializable {
    public String getWord() {
      throw new IllegalStateException("on purpose");
    }
  }

  /**
   * A command that Jackson can deserialize only if {@code content} is null, because the class of
   * the content is not stored.
   */
  record AbstractContent(Content content) implements CborSerializable {}

  interface Content {}

  record Word(String word) implements Content {}

  record Untyped(Object content) implements CborSerializable {}

  /** A command without a serializer. */
  record UnboundCommand(String word) {}

  @Test
  @DisplayName("a serialized command can be deserialized")
  void writesAndReads() {
    for (var command : List.of(new SerializableCommand("a"), "text", 42L)) {
      assertThat(codec.decode(codec.encode(command))).isEqualTo(command);
    }
  }

  @Test
  @DisplayName(
      "Done is encoded without a serializer, because Pekko's serializer for it is part of remoting")
  void encodesDoneAsEmpty() {
    assertThat(codec.encode(Done.done())).isEqualTo(Bytes.EMPTY);
    assertThat(codec.decode(Bytes.EMPTY)).isEqualTo(Done.done());
  }

  @Test
  @DisplayName("encoding a command that can't be serialized throws a RuntimeException")
  void rejectsUnserializableCommand() {
    assertThatThrownBy(() -> codec.encode(new UnboundCommand("a")))
        .isInstanceOf(RuntimeException.class);
    assertThatThrownBy(() -> codec.encode(new FailingCommand()))
        .isInstanceOf(RuntimeException.class);
  }

  @Test
  @DisplayName(
      "decoding a payload of an unknown class or a truncated payload throws a RuntimeException")
  void rejectsUnreadablePayload() {
    assertThatThrownBy(() -> codec.decode(payloadWithManifest("io.pekkoraft.NotHere")))
        .isInstanceOf(RuntimeException.class);
    assertThatThrownBy(() -> codec.decode(Bytes.wrap(new byte[3])))
        .isInstanceOf(RuntimeException.class);
  }

  @Test
  @DisplayName("each value is read back, even if an earlier value of its class was readable")
  void readsBackEachValue() {
    codec.encodeAndReadBack(new AbstractContent(null));
    codec.encodeAndReadBack(new AbstractContent(null));

    assertThatThrownBy(() -> codec.encodeAndReadBack(new AbstractContent(new Word("a"))))
        .hasMessageContaining("abstract types");
  }

  @Test
  @DisplayName("a value that Pekko has compressed can be read back")
  void readsBackCompressedValue() {
    var compressingKit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    "pekko.serialization.jackson.jackson-cbor.compression"
                        + " { algorithm = gzip, compress-larger-than = 100 B }")
                .withFallback(ConfigFactory.load("in-memory.conf")));
    try {
      var compressing = new PekkoCommandCodec(SerializationExtension.get(compressingKit.system()));
      compressing.encodeAndReadBack(new SerializableCommand("a"));

      var payload = compressing.encodeAndReadBack(new SerializableCommand("a".repeat(10_000)));

      assertThat(payload.bytes().size()).isLessThan(1000);
    } finally {
      compressingKit.shutdownTestKit();
    }
  }

  private Bytes payloadWithManifest(String type) {
    var serializerId = codec.encode(new SerializableCommand("a")).buffer().getInt();
    var manifest = type.getBytes(StandardCharsets.UTF_8);
    return Bytes.wrap(
        ByteBuffer.allocate(Integer.BYTES + Short.BYTES + manifest.length)
            .putInt(serializerId)
            .putShort((short) manifest.length)
            .put(manifest)
            .array());
  }

  @Test
  @DisplayName(
      "a class whose values Jackson changes gets one warning, also if its first ones are intact")
  void warnsOfChangedValues() {
    LoggingTestKit.warn("Untyped.content changes from Long to Integer")
        .expect(
            kit.system(),
            () -> {
              Stream.of("a", "b", "c").forEach(text -> codec.encode(new Untyped(text)));
              LongStream.range(0, 100).forEach(number -> codec.encode(new Untyped(number)));
              return null;
            });
  }

  record GetUnbound() implements Command<UnboundCommand> {}

  @Test
  @DisplayName("a payload with the declared type of a result is accepted only as a result")
  void declaredResult() {
    var result = new UnboundCommand("a");
    var payload = codec.encodeResult(result, GetUnbound.class);

    assertThat(codec.decodeResult(payload)).isEqualTo(result);
    assertThatThrownBy(() -> codec.decode(payload)).hasMessageContaining("result of");
  }
}
