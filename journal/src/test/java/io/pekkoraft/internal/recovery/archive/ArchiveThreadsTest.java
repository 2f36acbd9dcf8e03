package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ArchiveThreadsTest {
  private final ArchiveThreads threads = new ArchiveThreads("archive");
  private final CompletableFuture<Void> locationAnswers = new CompletableFuture<>();

  @Test
  @DisplayName("the wait gives up on a task that hangs, and includes the cleanup that follows it")
  void awaitIdle() {
    var cleanup = new CompletableFuture<Void>();
    threads.execute(() -> {
      locationAnswers.join();
      threads.execute(() -> cleanup.complete(null));
    });

    assertThat(threads.awaitIdle(Duration.ofMillis(1))).isFalse();

    locationAnswers.complete(null);
    assertThat(threads.awaitIdle(Duration.ofMinutes(1))).isTrue();
    assertThat(cleanup).isDone();
  }
}
