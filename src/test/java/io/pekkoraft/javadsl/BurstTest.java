package io.pekkoraft.javadsl;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.Futures;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class BurstTest {
  private static final int LIMIT = 100;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  "pekko-raft.client.timeout = 5m\n"
                      + "pekko-raft.limits-for-tests.client.max-pending = "
                      + LIMIT)
              .withFallback(ConfigFactory.load("in-memory.conf")));

  private RaftGroup groupThatNeverAnswers() {
    return RaftGroup.of(kit.system(), "sum", PeerId.setOf("p1"), RaftSettings.create(kit.system()));
  }

  private static List<CompletableFuture<Long>> send(
      int count, Supplier<CompletionStage<Long>> request) {
    return Stream.generate(() -> request.get().toCompletableFuture()).limit(count).toList();
  }

  private static void assertRefusesBeyondLimit(Supplier<CompletionStage<Long>> request) {
    assertThat(send(LIMIT, request)).noneMatch(CompletableFuture::isDone);
    assertThat(send(1000, request))
        .allMatch(it -> it.isCompletedExceptionally() && it.exceptionNow() instanceof Overloaded);
  }

  @Test
  @DisplayName("requests beyond the limit have failed when the call returns, unlike an operator's")
  void refusedAtOnce() {
    var group = groupThatNeverAnswers();
    assertRefusesBeyondLimit(() -> group.propose(new Add(1)));
    assertRefusesBeyondLimit(() -> group.read(new Get(), ReadConsistency.follower()));

    assertThat(group.read(new Get())).isCompletedExceptionally();
    assertThat(group.withDirectCallbacks().propose(new Add(1))).isCompletedExceptionally();
    assertThat(group.admin().members()).isNotDone();
  }

  @Test
  @DisplayName("a client refuses commands beyond the limit before its actor receives them")
  void client() {
    var client = RaftClient.start(groupThatNeverAnswers());
    assertRefusesBeyondLimit(() -> client.propose(new Add(1)));
  }

  @Test
  @DisplayName("the commands that wait for a subscription to open are limited too")
  void behindSubscription() {
    var group = groupThatNeverAnswers();
    group.subscribe(Long.class).runWith(Sink.ignore(), kit.system());
    assertRefusesBeyondLimit(() -> group.propose(new Add(1)));
  }

  @Test
  @DisplayName("a caller that keeps exactly the limit in flight is never refused")
  void fullWindow() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "sum", PeerId.setOf("p1"), SumMachine::new);
    for (var chain :
        send(LIMIT, () -> group.propose(new Add(1)).thenCompose(_ -> group.propose(new Add(1))))) {
      Futures.await(chain);
    }
    assertThat(Futures.await(group.read(new Get()))).isEqualTo(2L * LIMIT);
  }
}
