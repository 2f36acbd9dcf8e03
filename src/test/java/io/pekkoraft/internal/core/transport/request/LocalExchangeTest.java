package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.protocol.ClientMessage.Propose;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LocalExchangeTest {
  private static final int MAX_BYTES = 4096;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  enum Color {
    RED
  }

  record GetColor() implements Command<Color> {}

  record GetDouble() implements Command<Double> {}

  record GetList() implements Command<List<String>> {}

  record GetObject() implements Command<Object> {}

  record Tree(List<Tree> children) implements CborSerializable {}

  /** An exchange that can copy no value of more than {@code maxBytes}. */
  private <R> StatusReply<R> replyTo(Command<R> command, R result, int maxBytes) {
    var exchange =
        new LocalExchange(
            new PekkoCommandCodec(SerializationExtension.get(kit.system())), maxBytes);
    exchange.send(new Propose<>(command, kit.system().ignoreRef()), request -> {});
    return exchange.copyOfReply(StatusReply.success(result));
  }

  private <R> void assertNotCopied(Command<R> command, R result) {
    // With a limit of 0 bytes, a result that is serialized is lost.
    assertThat(replyTo(command, result, 0).getValue()).isSameAs(result);
  }

  @Test
  @DisplayName("the library's own results and constant values are not serialized")
  void notCopied() {
    assertNotCopied(new GetObject(), new PeerEvent.TermStarted(Term.of(1)));
    assertNotCopied(new GetObject(), "text");
    assertNotCopied(new GetColor(), Color.RED);
    assertNotCopied(new GetDouble(), 1.5);
  }

  @Test
  @DisplayName("other results are copied")
  void copied() {
    var list = List.of("a");

    assertThat(replyTo(new GetList(), list, MAX_BYTES).getValue())
        .isEqualTo(list)
        .isNotSameAs(list);
  }

  @Test
  @DisplayName("a constant value that could not be sent to another node is lost")
  void lost() {
    for (var result : List.<Object>of(Color.RED, 1.5, "x".repeat(MAX_BYTES + 1))) {
      assertThat(replyTo(new GetObject(), result, MAX_BYTES).getError())
          .isInstanceOf(ResultLost.class);
    }
  }

  @Test
  @DisplayName("a cyclic result is lost, even after other results of its class were copied")
  void cyclic() {
    var tree = new Tree(new ArrayList<>());
    assertThat(replyTo(new GetObject(), tree, MAX_BYTES).getValue()).isEqualTo(tree);

    tree.children().add(tree);

    assertThat(replyTo(new GetObject(), tree, MAX_BYTES).getError()).isInstanceOf(ResultLost.class);
  }
}
