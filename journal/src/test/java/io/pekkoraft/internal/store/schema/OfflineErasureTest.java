package io.pekkoraft.internal.store.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OfflineErasureTest {
  private static final String ID = "Cart|1";
  private static final long HIGHEST = Offsets.at(TestEvents.START_MICROS);

  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private static final class Database implements OfflineErasure.Database {
    final InMemoryEventGroup group =
        new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);
    int writesLeft = Integer.MAX_VALUE;

    Database() {
      var feed = new Feed(Feed.Kind.EVENTS_BY_TYPE, "Cart");
      group.execute(
          new Register("v", 0, "k", Optional.empty(), List.of(feed), Release.NONE, List.of()));
      group.execute(TestEvents.append(ID, 1, 1000));
      group.execute(new SaveState(ID, TestEvents.state(1, 1, 1)));
    }

    @Override
    public <T> T read(Function<ReadHandle, T> reader) {
      return reader.apply(group);
    }

    @Override
    public void write(Mutations changes) {
      if (writesLeft-- == 0) {
        throw new Crash();
      }
      group.write(changes);
    }

    void repeat(long deletedAt) {
      new OfflineErasure(this, WriterHandover.lastOffset(group), HIGHEST, 1)
          .repeat(List.of(new ErasedEntity(ErasedEntity.hashOf(ID), deletedAt, 1001)));
    }

    Mutations content() {
      var puts = Mutations.builder();
      group.scan(new byte[0], new byte[] {-1}, (key, value) -> puts.put(key, value).size() > 0);
      return puts.build();
    }
  }

  @Test
  @DisplayName("a replica that crashes after any write ends with the same keys as the others")
  void crashes() {
    var intact = new Database();
    intact.repeat(Long.MAX_VALUE);
    var writes = Integer.MAX_VALUE - intact.writesLeft;
    assertThat(writes).isGreaterThan(2);
    assertThat(TestEvents.keyKinds(intact.group)).doesNotContain("e");

    for (var crash = 0; crash < writes; crash++) {
      var replica = new Database();
      replica.writesLeft = crash;
      assertThatThrownBy(() -> replica.repeat(Long.MAX_VALUE)).isInstanceOf(Crash.class);
      replica.repeat(Long.MAX_VALUE);
      assertThat(replica.content()).isEqualTo(intact.content());
    }
  }

  @Test
  @DisplayName("deleted events that were retained for a projection go, and later events stay")
  void retainedEvents() {
    var replica = new Database();
    replica.group.execute(new DeleteEntity(ID, 1000));
    replica.group.execute(TestEvents.append(ID, 1002, 1002));
    assertThat(EntityHead.read(replica.group, ID).hasUnswept()).isTrue();

    replica.repeat(0);

    assertThat(EntityHead.read(replica.group, ID).hasUnswept()).isFalse();
    assertThat(replica.group.execute(TestEvents.replay(ID, 1)).events()).hasSize(1);
  }

  @Test
  @DisplayName("a query can't resume from an offset that the restore has discarded")
  void discardedOffsets() {
    var replica = new Database();
    var discarded = Offsets.next(WriterHandover.lastOffset(replica.group), 5);

    replica.repeat(Long.MAX_VALUE);

    assertThat(OffsetGaps.contain(replica.group, discarded)).isTrue();
  }
}
