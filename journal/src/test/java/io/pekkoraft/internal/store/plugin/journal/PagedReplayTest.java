package io.pekkoraft.internal.store.plugin.journal;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static io.pekkoraft.internal.store.TestEvents.replay;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PagedReplayTest {
  @Test
  @DisplayName("a replay fails if a deletion overtakes it between two pages")
  void overtaken() {
    var store = new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);
    store.execute(append("A|1", 1, 3000));
    var pages =
        new PagedReplay(
            range -> CompletableFuture.completedStage(store.execute(range)),
            Runnable::run,
            events ->
                CompletableFuture.completedStage(store.execute(new DeleteEvents("A|1", 2999))));

    assertThat(failureOf(pages.run(replay("A|1", 1)).toCompletableFuture()))
        .hasMessageContaining("deleted during their replay");
  }

  @Test
  @DisplayName("a replay fails if the entity was deleted after its snapshot was loaded")
  void deletedAfterSnapshot() {
    var store = new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);
    store.execute(append("A|1", 1, 3));
    store.execute(new DeleteEntity("A|1", 3));
    var pages =
        new PagedReplay(
            range -> CompletableFuture.completedStage(store.execute(range)),
            Runnable::run,
            CompletableFuture::completedStage);

    assertThat(failureOf(pages.run(replay("A|1", 4)).toCompletableFuture()))
        .hasMessageContaining("was deleted after its snapshot 3");
    assertThat(pages.run(replay("A|1", 1))).isCompleted();
    assertThat(pages.run(replay("A|1", 5))).isCompleted();
  }
}
