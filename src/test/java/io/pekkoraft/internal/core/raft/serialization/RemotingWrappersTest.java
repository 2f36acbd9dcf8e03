package io.pekkoraft.internal.core.raft.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.SumMachine;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RemotingWrappersTest {
  private final ActorTestKit kit = ActorTestKit.create();

  @AfterEach
  void shutdown() {
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName("the wrappers that pekko-remote has written are read without its serializer")
  void readsWrappers() {
    var serialization = SerializationExtension.get(kit.system());
    var contents = Deserializer.of(serialization);
    for (var value :
        List.of(
            Optional.empty(),
            Optional.of(""),
            Optional.of("x".repeat(20_000)),
            Optional.of(new SumMachine.Add(3)),
            scala.Option.empty(),
            scala.Option.apply(7L),
            StatusReply.success("sold"),
            StatusReply.ack(),
            StatusReply.error("sold out"),
            Done.done(),
            NotUsed.getInstance())) {
      var serializer = serialization.findSerializerFor(value);
      var bytes = serialization.serialize(value).get();
      var manifest = Serializers.manifestFor(serializer, value);

      assertThat(serializer.identifier()).isEqualTo(RemotingWrappers.SERIALIZER_ID);
      assertThat(RemotingWrappers.read(bytes, manifest, contents)).isEqualTo(value);
    }
    assertThatThrownBy(() -> RemotingWrappers.read(new byte[0], "G", contents))
        .hasMessageContaining("Add that dependency");
    for (var bytes : List.of(new byte[] {10, 5, 1}, new byte[] {10, -1}, new byte[] {99})) {
      assertThatThrownBy(() -> RemotingWrappers.read(bytes, "H", contents))
          .hasMessageContaining("malformed");
    }
  }
}
