package io.pekkoraft.internal.projection.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.ManualHost;
import io.pekkoraft.internal.store.TestClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link CollectionDelay}, which pauses a projection instance briefly to collect events
 * unless a reader is waiting for the view. The test acts as the leader of the view's Raft group,
 * and answers the long polls with which the instance asks for waiting readers.
 */
class CollectionDelayTest implements TestClient {
  private final ManualHost host = new ManualHost();
  private final List<CompletableFuture<Object>> polls = new ArrayList<>();
  private final CollectionDelay delay =
      new CollectionDelay(
          new StoredProjection("v", this, Duration.ZERO),
          () -> Duration.ofMillis(host.currentTimeMillis()).toNanos(),
          host::schedule);

  @Override
  public GroupLayout layout() {
    return new GroupLayout(1);
  }

  @Override
  @SuppressWarnings("unchecked") // All requests have a boolean as their result.
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    polls.add(new CompletableFuture<>());
    return (CompletionStage<R>) lastPoll();
  }

  private CompletableFuture<Object> lastPoll() {
    return polls.get(polls.size() - 1);
  }

  private CompletableFuture<?> pause() {
    return delay.pause().toCompletableFuture();
  }

  @Test
  @DisplayName("a pause lasts at most 100 ms, and successive pauses share one long poll")
  void withoutReaders() {
    for (var i = 0; i < 10; i++) {
      var pause = pause();
      assertThat(pause).isNotDone();
      host.pass(CollectionDelay.INTERVAL);
      assertThat(pause).isDone();
    }
    assertThat(polls).hasSize(1);
  }

  @Test
  @DisplayName("a reader ends the pause at once, and pauses resume a second after the last reader")
  void oneReader() {
    var pause = pause();

    lastPoll().complete(true);

    assertThat(pause).isDone();
    assertThat(pause()).isDone();
    host.pass(CollectionDelay.HURRY);
    assertThat(pause()).isNotDone();
  }

  @Test
  @DisplayName("a steady stream of readers meets no pause, and costs two requests a second")
  void steadyReaders() {
    pause();
    for (var i = 0; i < 200; i++) {
      lastPoll().complete(true);
      host.pass(Duration.ofMillis(50));
      assertThat(pause()).isDone();
    }
    assertThat(polls).hasSize(21);
  }

  @Test
  @DisplayName("no pause goes on without an open long poll")
  void pollEnds() {
    var first = pause();
    lastPoll().complete(false);
    assertThat(first).isDone();

    var second = pause();
    assertThat(second).isNotDone();
    lastPoll().completeExceptionally(new NotLeader(Optional.empty()));
    assertThat(second).isDone();
    assertThat(polls).hasSize(2);
  }
}
