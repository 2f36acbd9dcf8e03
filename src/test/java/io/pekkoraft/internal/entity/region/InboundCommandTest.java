package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.common.pekko.ReplyRef;
import io.pekkoraft.internal.common.util.Ask;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The way of a reply from the leader's node to the asker. The test carries commands and outcomes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InboundCommandTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @AutoClose private final ConnectedNodes nodes = new ConnectedNodes("", "asker", "leader");
  private final ActorSystem<?> asker = nodes.system("asker");
  private final ActorSystem<?> leader = nodes.system("leader");

  record Question(List<ActorRef<Object>> replyTo) implements CborSerializable {}

  private final class PendingAsk {
    private final ReplyRef<Object> ref = new ReplyRef<>(asker);
    private final AskListener listener = new AskListener(asker, ref);
    private final CompletableFuture<Object> reply = new CompletableFuture<>();
    private final InboundCommand inbound;

    private PendingAsk() {
      ref.whenComplete(Ask.completing(reply));
      var delivery =
          CommandDelivery.of("A|1", new Question(List.of(ref.replyTo())), listener, TIMEOUT);
      var bytes =
          CommandEnvelope.of(asker, leader.address(), new CommandStream(0, 1, true), delivery)
              .toBytes();
      inbound = new InboundCommand(leader, CommandEnvelope.read(bytes, leader.address()));
    }

    /** Begins an attempt, and returns the reference that the entity gets. */
    private ActorRef<Object> replyTo() {
      return ((Question) inbound.delivery(TIMEOUT).command()).replyTo().get(0);
    }

    private Optional<Object> replyInOutcome() throws Exception {
      inbound.handled();
      return InboundCommand.readReply(asker, await(inbound.outcome()).getValue());
    }
  }

  @Test
  @DisplayName("a reply returns in the outcome of its command, and completes the ask")
  void replyIsPartOfOutcome() throws Exception {
    for (var reply : List.of("text", Done.done(), StatusReply.ack(), StatusReply.error("No"))) {
      var ask = new PendingAsk();
      ask.replyTo().tell(reply);
      assertThat(ask.replyInOutcome()).contains(reply);

      ask.listener.handledRemotely(await(ask.inbound.outcome()).getValue());
      assertThat(ask.reply).isCompletedWithValue(reply);
    }
  }

  @Test
  @DisplayName("the reply of an attempt that is repeated does not count")
  void lastAttemptCounts() throws Exception {
    var ask = new PendingAsk();
    ask.replyTo().tell("outdated");
    ask.replyTo().tell("current");
    assertThat(ask.replyInOutcome()).contains("current");
  }

  @Test
  @DisplayName("a failure replaces the reply, unless the effect was committed")
  void failureAfterReply() throws Exception {
    var uncommitted = new PendingAsk();
    uncommitted.replyTo().tell("early");
    uncommitted.inbound.failed(new NotLeader(Optional.empty()));
    assertThatThrownBy(uncommitted::replyInOutcome).isInstanceOf(NotLeader.class);

    var committed = new PendingAsk();
    committed.replyTo().tell("done");
    committed.inbound.failed(new ResultLost("A later callback failed."));
    assertThat(committed.replyInOutcome()).contains("done");
  }

  @Test
  @DisplayName("a reply that can't be serialized or deserialized fails the ask with ResultLost")
  void unserializableReply() {
    var ask = new PendingAsk();
    ask.replyTo().tell(new Object());
    assertThatThrownBy(ask::replyInOutcome).isInstanceOf(ResultLost.class);

    ask.listener.handledRemotely(new byte[] {1, 2});
    assertThatThrownBy(ask.reply::join).hasCauseInstanceOf(ResultLost.class);
  }

  @Test
  @DisplayName("a reference that was passed on still answers the ask after the command has ended")
  void lateReply() throws Exception {
    var ask = new PendingAsk();
    var replyTo = ask.replyTo();
    assertThat(ask.replyInOutcome()).isEmpty();

    replyTo.tell("late");

    assertThat(await(ask.reply)).isEqualTo("late");
  }

  @Test
  @DisplayName("a stored reference equals the one in the command, and answers the ask")
  void storedReference() throws Exception {
    var ask = new PendingAsk();
    var replyTo = ask.replyTo();
    var resolver = ActorRefResolver.get(leader);

    var stored = resolver.resolveActorRef(resolver.toSerializationFormat(replyTo));
    stored.tell("stored");

    assertThat(stored).isEqualTo(replyTo).hasSameHashCodeAs(replyTo);
    assertThat(await(ask.reply)).isEqualTo("stored");
  }
}
