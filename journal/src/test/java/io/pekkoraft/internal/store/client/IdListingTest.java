package io.pekkoraft.internal.store.client;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class IdListingTest {
  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 42);
  private final EventClient client =
      new TestClient() {
        @Override
        public GroupLayout layout() {
          return new GroupLayout(2);
        }

        @Override
        public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
          return CompletableFuture.completedStage(group.execute(request));
        }
      };

  @Test
  @DisplayName("a step ends among many tombstones and foreign ids, and the steps have each id once")
  void bounded() throws Exception {
    for (var i = 0; i < 25_000; i++) {
      var id = (i % 2 == 0 ? "" : "@b:") + i;
      group.execute(new ImportHead(id, 1, 1, 0, /* exists= */ i % 125 == 0));
    }
    var listing = IdListing.of(client, Duration.ZERO, Namespace.DEFAULT, "", IdSummary::exists);

    var first = await(listing.step(Optional.empty(), 1000));
    var second = await(listing.step(first.next(), 1000));

    assertThat(first.ids()).hasSizeBetween(1, 99);
    assertThat(second.next()).isEmpty();
    assertThat(Stream.concat(first.ids().stream(), second.ids().stream()))
        .hasSize(100)
        .isEqualTo(await(listing.page(Optional.empty(), 1000)));
  }
}
