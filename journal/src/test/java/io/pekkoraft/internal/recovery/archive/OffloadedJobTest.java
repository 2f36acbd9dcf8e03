package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OffloadedJobTest {
  private final ActorTestKit testKit = ActorTestKit.create();
  private final OffloadedJob runner = new OffloadedJob(body -> new Thread(body).start());
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> hasBegun = new CompletableFuture<>();
  private final CompletableFuture<Void> locationAnswers = new CompletableFuture<>();

  /** Its first step hangs on the location. It ends at the first step after a request. */
  private final class HangingJob implements BackgroundJob {
    @Override
    public Next step() {
      var isLast = events.contains("request");
      hasBegun.complete(null);
      locationAnswers.join();
      events.add("step");
      return isLast ? Next.END : Next.IDLE;
    }

    @Override
    public void close() {
      events.add("close");
    }
  }

  @AfterEach
  void stop() {
    locationAnswers.complete(null);
    testKit.shutdownTestKit();
  }

  @Test
  @DisplayName("a step that hangs does not hold up the termination, and the job is closed after it")
  void termination() throws Exception {
    var closed = runner.start(testKit.system(), "job", new HangingJob());
    hasBegun.get(1, TimeUnit.MINUTES);

    testKit.system().terminate();
    testKit.system().getWhenTerminated().toCompletableFuture().get(1, TimeUnit.MINUTES);
    assertThat(events).isEmpty();

    locationAnswers.complete(null);
    closed.get(1, TimeUnit.MINUTES);
    assertThat(events).containsExactly("step", "close");
  }

  @Test
  @DisplayName("a request waits for the end of the current step, and causes another")
  void request() throws Exception {
    var closed = runner.start(testKit.system(), "job", new HangingJob());
    hasBegun.get(1, TimeUnit.MINUTES);

    runner.execute(() -> events.add("request"));
    locationAnswers.complete(null);

    closed.get(1, TimeUnit.MINUTES);
    assertThat(events).containsExactly("step", "request", "step", "close");
  }
}
