package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.guide.CounterService.Increase;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CounterServiceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static long increase(ActorSystem<?> system, ActorRef<CounterService.Message> service)
      throws Exception {
    CompletionStage<Long> sum =
        AskPattern.askWithStatus(
            service, replyTo -> new Increase(21, replyTo), TIMEOUT, system.scheduler());
    return await(sum);
  }

  @Test
  @DisplayName("an actor serves requests with its own group, which its successor recovers")
  void serves() throws Exception {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString("pekko-raft.temporary-data-dir = on")
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                .withFallback(ConfigFactory.load()));
    try {
      var first = kit.spawn(CounterService.create());
      assertThat(increase(kit.system(), first)).isEqualTo(21);
      kit.stop(first, TIMEOUT);

      assertThat(increase(kit.system(), kit.spawn(CounterService.create()))).isEqualTo(42);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
