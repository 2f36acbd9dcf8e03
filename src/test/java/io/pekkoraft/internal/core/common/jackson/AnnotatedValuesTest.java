package io.pekkoraft.internal.core.common.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Sends values of {@linkplain AnnotatedValues generated types} along each path on which the library
 * stores the application's values. {@code -Dvalues.seed} and {@code -Dvalues.count} select others.
 */
@FullTier
class AnnotatedValuesTest extends WithAnnotatedValues {
  private static final int JACKSON_CBOR = 33;

  @Test
  @DisplayName("whatever survives jackson-cbor survives our serializer, and its old data opens")
  void survivesLikeInPekko() {
    var plain =
        (SerializerWithStringManifest) serialization.serializerByIdentity().apply(JACKSON_CBOR);
    var own = CborValueSerializer.of(serialization);
    var survivors = samples.stream().filter(it -> survives(plain, it.value())).toList();

    assertThat(survivors).hasSizeGreaterThan(samples.size() / 4);
    for (var sample : survivors) {
      var value = sample.value();
      assertThat(survives(own, value)).as(sample.source()).isTrue();
      assertThat(own.deserialize(plain.toBinary(value), JACKSON_CBOR, own.manifest(value)).get())
          .as(sample.source())
          .isEqualTo(value);
    }
  }

  @Test
  @DisplayName("a command is applied as it was proposed, or is refused")
  void commands() throws Exception {
    var codec = new PekkoCommandCodec(serialization);
    check(value -> {
      var bytes = codec.encodeProposal(value).bytes();
      return () -> codec.decode(bytes);
    });
  }

  @Test
  @DisplayName("a request reaches another node as it was sent, or is refused")
  void remoteRequests() throws Exception {
    var codec = new PekkoCommandCodec(serialization);
    check(value -> {
      var received = codec.decodeRequest(codec.encodeRequest(value));
      return () -> received;
    });
  }

  @Test
  @DisplayName("a result reaches its caller as it was returned, or is refused")
  void results() throws Exception {
    var codec = new PekkoCommandCodec(serialization);
    check(value -> {
      // The caller also gets an error if the result cannot be read.
      var received = codec.decodeResult(codec.encodeResult(value, value.getClass()));
      return () -> received;
    });
  }

  @Test
  @DisplayName("a value reaches a subscriber as it was published, or is refused")
  void publishedValues() throws Exception {
    var codec = new PekkoCommandCodec(serialization);
    check(value -> {
      var published =
          new SerializedNotification(LogIndex.of(1), List.of(codec.encodePublished(value)));
      var received = published.decode(Object.class, codec).orElseThrow();
      return () -> received.values().getFirst();
    });
  }

  @Test
  @DisplayName("a timer applies the command that it was started with, or is refused")
  void timerCommands() throws Exception {
    var codec = new PekkoCommandCodec(serialization);
    var timers = new TimerChanges(codec, () -> true);
    var finalized = RuntimeState.INITIAL.withFormatVersion(FormatVersions.OF_0_5_0);
    check(value -> {
      var start = new TimerChange.Start("timer", Duration.ZERO, (Command<?>) value);
      var timer = timers.apply(List.of(start), LogIndex.of(1), finalized).iterator().next();
      return () -> codec.decode(timer.command());
    });
  }

  @Test
  @DisplayName("a state machine's state is restored as it was, or its snapshot is refused")
  void states() throws Exception {
    var format = SnapshotFormat.serialized(serialization);
    check(value -> {
      var out = new ByteArrayOutputStream();
      format.write(value, out);
      format.verify(value, new ByteArrayInputStream(out.toByteArray()));
      return () -> format.read(new ByteArrayInputStream(out.toByteArray()));
    });
  }
}
