package io.pekkoraft.internal.recovery.archive;

import static io.pekkoraft.internal.store.TestEvents.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.InMemoryClient;
import io.pekkoraft.internal.store.TestEvents;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests when undeleting an entity requires {@code --force} because a projection would miss some of
 * the entity's events. In each test, an entity with four events is deleted and then undeleted,
 * while the view "v" reads the tag of these events.
 */
class UndeleteRequestTest {
  private static final String ID = "Cart|1";

  private final InMemoryClient store = new InMemoryClient();

  @BeforeEach
  void write() {
    store.group.execute(TestRows.register("v", List.of()));
    store.group.execute(append(ID, 1, 4));
  }

  private Undelete deleteAfterRetentionTo(long sequenceNr) {
    store.group.execute(new DeleteEvents(ID, sequenceNr));
    var history = store.group.execute(TestEvents.replay(ID, 1));
    store.group.execute(new DeleteEntity(ID, 4));
    return new Undelete(ID, 0, history, Optional.empty(), Optional.empty());
  }

  private CompletableFuture<?> undelete(Undelete entity, boolean force) {
    return new UndeleteRequest(entity, 0, force).apply(store).toCompletableFuture();
  }

  @Test
  @DisplayName("an entity with all its events needs no force")
  void whole() {
    assertThat(undelete(deleteAfterRetentionTo(0), /* force= */ false)).isCompleted();
  }

  @Test
  @DisplayName("an entity without its first events needs force if a complete projection reads it")
  void shortened() {
    var entity = deleteAfterRetentionTo(2);

    assertThatThrownBy(undelete(entity, /* force= */ false)::join)
        .hasMessageContainingAll("events of Cart|1 up to 2", "projections: v.", "--force");
    assertThat(undelete(entity, /* force= */ true)).isCompleted();
  }

  @Test
  @DisplayName("a projection that already reports a gap does not object")
  void acceptedGap() {
    store.group.execute(new RecordGap("v", 0, /* isAccepted= */ true));

    assertThat(undelete(deleteAfterRetentionTo(2), /* force= */ false)).isCompleted();
  }
}
