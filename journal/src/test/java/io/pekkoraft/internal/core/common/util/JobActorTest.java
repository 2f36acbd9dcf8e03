package io.pekkoraft.internal.core.common.util;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class JobActorTest {
  private final ActorTestKit testKit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko.jvm-exit-on-fatal-error = off")
              .withFallback(ManualTime.config()));

  @AfterEach
  void stop() {
    testKit.shutdownTestKit();
  }

  @Test
  @DisplayName("a job goes on after a step that throws an unexpected exception or error")
  void failingSteps() throws Exception {
    var steps = testKit.createTestProbe(Integer.class);
    var count = new AtomicInteger();
    BackgroundJob job =
        () -> {
          steps.ref().tell(count.incrementAndGet());
          return switch (count.get()) {
            case 1 -> throw new IllegalStateException("on purpose");
            case 2 -> throw new NoClassDefFoundError("on purpose");
            case 3 -> throw new StackOverflowError("on purpose");
            default -> BackgroundJob.Next.END;
          };
        };
    var actor = new JobActor<>(testKit.system(), "job", job);

    for (var step = 1; step <= 3; step++) {
      steps.expectMessage(step);
      await(actor.call(it -> it)); // The step has ended, and has set its timer.
      // A longer time could also fire the timer that the next step sets meanwhile.
      ManualTime.get(testKit.system()).timePasses(JobActor.PAUSE_AFTER_ERROR);
    }

    steps.expectMessage(4);
  }

  @Test
  @DisplayName("an error in a call fails only that call")
  void failingCall() throws Exception {
    BackgroundJob job = () -> BackgroundJob.Next.IDLE;
    var actor = new JobActor<>(testKit.system(), "job", job);

    var result =
        actor.call(it -> {
          throw new NoClassDefFoundError("on purpose");
        });

    assertThatThrownBy(() -> await(result)).hasCauseInstanceOf(NoClassDefFoundError.class);
    await(actor.call(it -> it));
  }
}
