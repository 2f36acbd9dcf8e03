package io.pekkoraft.internal.cluster.placement;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StartupRequestTest {
  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(ManualTime.config().withFallback(ConfigFactory.load()));

  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final ManualTime time = ManualTime.get(KIT.system());
  private final List<CompletableFuture<String>> requests =
      Stream.generate(CompletableFuture<String>::new).limit(3).toList();
  private final CompletionStage<Integer> unanswered =
      StartupRequest.whileAnswersArrive(KIT.system(), requests, PATIENCE);

  @Test
  @DisplayName("the start waits as long as further groups answer")
  void slowGroups() throws Exception {
    for (var request : requests) {
      time.timePasses(PATIENCE.minusSeconds(1));
      request.complete("members");
    }

    assertThat(await(unanswered)).isZero();
  }

  @Test
  @DisplayName("the start ends without the groups that stay silent")
  void someSilent() throws Exception {
    requests.get(0).complete("members");
    time.timePasses(PATIENCE);

    assertThat(await(unanswered)).isEqualTo(2);
    assertThat(requests.get(1)).isCancelled();
  }

  @Test
  @DisplayName("the start ends even if no group answers")
  void allSilent() throws Exception {
    time.timePasses(PATIENCE);

    assertThat(await(unanswered)).isEqualTo(3);
  }
}
