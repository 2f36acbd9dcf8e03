package io.pekkoraft.internal.core.group.client;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import io.pekkoraft.protocol.ClientMessage.PollKeys;
import io.pekkoraft.protocol.ClientMessage.PollNotifications;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests a subscriber against scripted peers, of which the old ones do not know {@link PollKeys}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SubscriberActorTest {
  private static final LogIndex INDEX = LogIndex.of(5);
  private static final NotificationPage PAGE =
      new NotificationPage(
          List.of(new SerializedNotification(INDEX, List.of(Bytes.EMPTY))), Optional.empty());

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  private class Peers implements PeerTransport {
    @Override
    @SuppressWarnings("unchecked")
    public <A> boolean ask(
        PeerId to,
        Function<ActorRef<StatusReply<A>>, Request<A>> request,
        Duration timeout,
        Consumer<StatusReply<A>> onReply) {
      StatusReply<Object> reply =
          switch (request.apply(kit.system().ignoreRef())) {
            case PollKeys _ when to.value().startsWith("old") ->
                StatusReply.error(
                    new CommandRefused(CommandRefused.Reason.NOT_SERIALIZABLE, "Unknown message"));
            case PollKeys _ -> StatusReply.success(new KeyPage(PAGE, INDEX));
            case PollNotifications _ -> StatusReply.success(PAGE);
            default -> StatusReply.success(new IndexedResult<>(7L, LogIndex.ZERO));
          };
      onReply.accept((StatusReply<A>) reply);
      return true;
    }
  }

  /** Returns the first page of a subscription, or its error. */
  private Object outcome(Keys keys, String... peers) throws Exception {
    return outcome(new Peers(), keys, peers);
  }

  private Object outcome(PeerTransport transport, Keys keys, String... peers) throws Exception {
    var outcome = new CompletableFuture<Object>();
    var settings = PeerSettings.create(kit.system());
    var ids = List.copyOf(PeerId.setOf(peers));
    var setup =
        new ClientSetup(
            "g", () -> ids, settings, transport, System::nanoTime, new SplittableRandom(1));
    var start = SubscriptionStart.of(Optional.empty(), Optional.empty(), settings).withKeys(keys);
    var listener =
        new SubscriberActor.Listener() {
          @Override
          public void opened(LogIndex after) {}

          @Override
          public void received(List<SerializedNotification> notifications) {
            outcome.complete(notifications);
          }

          @Override
          public void ended(Optional<RaftException> failure) {
            outcome.complete(failure);
          }
        };
    kit.spawn(SubscriberActor.create(setup, start, listener, false))
        .tell(SubscriberActor.Message.FETCH);
    return await(outcome);
  }

  @Test
  @DisplayName("a subscription to all keys works with peers of 0.4.0")
  void allKeys() throws Exception {
    assertThat(outcome(Keys.all(), "old1", "old2")).isEqualTo(PAGE.notifications());
  }

  @Test
  @DisplayName("a subscription by key finds an upgraded peer, or says that there is none")
  void someKeys() throws Exception {
    assertThat(outcome(Keys.prefix("a"), "old1", "old2", "upgraded"))
        .isEqualTo(PAGE.notifications());
    assertThat(outcome(Keys.prefix("a"), "old1", "old2").toString()).contains("0.5.0 or later");
  }

  @Test
  @FullTier
  @DisplayName("a subscription opens although the leader answers only after the next attempt")
  void lateAnswer() throws Exception {
    var timeouts = new ArrayList<Duration>();
    var late =
        new Peers() {
          private Runnable firstAnswer;

          @Override
          public <A> boolean ask(
              PeerId to,
              Function<ActorRef<StatusReply<A>>, Request<A>> request,
              Duration timeout,
              Consumer<StatusReply<A>> onReply) {
            timeouts.add(timeout);
            if (firstAnswer == null) {
              firstAnswer = () -> super.ask(to, request, timeout, onReply);
            } else if (request.apply(kit.system().ignoreRef()) instanceof PollNotifications) {
              super.ask(to, request, timeout, onReply);
            } else if (timeouts.size() == 2) {
              firstAnswer.run();
            } else {
              var error = new CommandRefused(CommandRefused.Reason.TOO_LARGE, "A third attempt");
              onReply.accept(StatusReply.error(error));
            }
            return true;
          }
        };

    assertThat(outcome(late, Keys.all(), "p1")).isEqualTo(PAGE.notifications());
    assertThat(timeouts.getFirst()).isEqualTo(PeerSettings.create(kit.system()).client().timeout());
  }
}
