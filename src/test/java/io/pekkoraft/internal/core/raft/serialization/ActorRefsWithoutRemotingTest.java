package io.pekkoraft.internal.core.raft.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ActorRefsWithoutRemotingTest {
  private static final String REASON = "An ActorRef needs Pekko's remoting";

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
              """
              pekko-raft.node.tcp.port = 7401
              pekko.actor.serialization-bindings."%s" = jackson-json
              """
                  .formatted(Notify.class.getName())));

  private final PekkoCommandCodec codec =
      new PekkoCommandCodec(SerializationExtension.get(kit.system()));

  record Notify(Map<String, List<Optional<ActorRef<String>>>> listeners)
      implements Command<ActorRef<String>> {}

  @Test
  @DisplayName("an ActorRef is rejected as a bare result, and in a value of another serializer")
  void rejected() {
    ActorRef<String> ref = kit.<String>createTestProbe().ref();
    var command = new Notify(Map.of("a", List.of(Optional.of(ref))));
    var without = new Notify(Map.of("a", List.of(Optional.empty())));

    assertThatThrownBy(() -> codec.encodeProposal(command)).hasStackTraceContaining(REASON);
    assertThatThrownBy(() -> codec.encodeResult(ref, Notify.class)).hasStackTraceContaining(REASON);
    assertThat(codec.decode(codec.encode(without))).isEqualTo(without);
  }
}
