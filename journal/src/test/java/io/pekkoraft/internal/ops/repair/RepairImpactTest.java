package io.pekkoraft.internal.ops.repair;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.ops.repair.CleanupScope.Data;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import io.pekkoraft.internal.store.writer.ScriptedStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.query.Sequence;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which repairs (an operator's deletions of data and replacements of events) are rejected as
 * harmful, and how a repair handles conflicting changes. The event store is in memory, and the
 * application is configured with Pekko's local snapshot store instead of the library's.
 */
@FullTier
class RepairImpactTest {
  private static final String ID = "Cart|1";

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
              "pekko.persistence.snapshot-store.plugin = pekko.persistence.snapshot-store.local"));

  private final ScriptedStore store = new ScriptedStore(1);
  private final EntityChanges changes =
      new EntityChanges(store, Duration.ofMinutes(1), Namespace.DEFAULT);
  private final PayloadCodec codec = new PayloadCodec(KIT.system());

  private CleanupRun runOf(CleanupScope cleanup) {
    return new CleanupRun(KIT.system(), cleanup, changes, (entities, timeout) -> {});
  }

  private RepairReport preview(CleanupScope cleanup) {
    return runOf(cleanup).preview(Optional.empty()).report();
  }

  private Status cleanUp(Data data) {
    var cleanup = CleanupScope.ofId(data, ID);
    return CleanupRun.applyAll(preview(cleanup), runOf(cleanup)::apply).changes().get(0).status();
  }

  private static String risks(RepairReport report) {
    return String.join(" ", report.changes().get(0).risks());
  }

  private long append(String id) throws Exception {
    store.write(TestEvents.append(id, 1, 1));
    return await(changes.ask(TestEvents.replay(id, 1))).offsets().get(0);
  }

  private RepairReport replace(long offset, RepairOption... options) {
    return new EventReplacement(
            ID,
            1,
            offset,
            TestEvents.payload(2).sha256(),
            stored -> codec.encodeAsync("new").join(),
            Set.of(options))
        .run(KIT.system(), changes, /* isPreview= */ false);
  }

  private void catchUp() throws Exception {
    var end = await(store.ask(Watch.end(0), Duration.ZERO)).lastOffset();
    var value = Optional.of(codec.encodeAsync(new Sequence(end)).join());
    var offset = new StoredOffset("1", false, Commit.ANY_REVISION, 0, value);
    store.write(new Commit("carts", 0, List.of(offset), Optional.empty()));
  }

  @ParameterizedTest
  @CsvSource({"EVENTS, SNAPSHOTS", "SNAPSHOTS, EVENTS"})
  @DisplayName("of two cleanups that each rely on what the other deletes, the slower is skipped")
  void rivals(Data slow, Data fast) throws Exception {
    append(ID);
    store.write(new SaveSnapshot(ID, new SnapshotRecord(1, 7, codec.encodeAsync("s").join())));
    store.beforeEachRequest(request -> {
      if (request instanceof Prune) {
        store.beforeEachRequest(later -> {});
        assertThat(cleanUp(fast)).isEqualTo(Status.DONE);
      }
    });

    assertThat(cleanUp(slow)).isEqualTo(Status.SKIPPED);
    assertThat(await(changes.inspect(ID)).hasData()).isTrue();
  }

  @Test
  @DisplayName("a deletion of snapshots with a conflict after its first batch is not skipped")
  void conflictAfterFirstBatch() throws Exception {
    store.write(TestEvents.append(ID, 1, 2));
    for (var number = 1; number <= 2; number++) {
      var snapshot = new SnapshotRecord(number, 7, codec.encodeAsync("s").join());
      store.write(new SaveSnapshot(ID, snapshot));
    }
    store.beforeEachRequest(request -> {
      if (request instanceof Prune) {
        store.beforeEachRequest(later -> {});
        // The first call stands for the first batch, and the second one causes the conflict.
        changes.await(changes.deleteOldSnapshots(ID, 1, Long.MAX_VALUE));
        changes.await(changes.deleteEventsTo(ID, 2));
      }
    });

    assertThatThrownBy(() -> cleanUp(Data.SNAPSHOTS)).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("the conflict of a reset says that the entity was deleted")
  void conflictOfReset() throws Exception {
    append(ID);
    store.beforeEachRequest(request -> {
      if (request instanceof ResetNumbers reset) {
        store.beforeEachRequest(later -> {});
        var next = (int) reset.sequenceNr() + 1;
        changes.await(changes.ask(TestEvents.append(ID, next, next)));
      }
    });
    var cleanup = CleanupScope.ofId(Data.ENTITIES, ID).with(RepairOption.RESET_NUMBERS);

    assertThatThrownBy(() -> CleanupRun.applyAll(preview(cleanup), runOf(cleanup)::apply))
        .hasMessageContaining("was deleted, but its sequence numbers are not reset");
  }

  @Test
  @DisplayName("a cleanup that has made a change does not fail as if it had had no effect")
  void partlyRejected() throws Exception {
    List<String> ids = List.of(ID, "Cart|2", "Cart|3");
    for (var id : ids) {
      append(id);
    }
    var client =
        new EventClient() {
          @Override
          public GroupLayout layout() {
            return store.layout();
          }

          @Override
          public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
            return request instanceof ResetNumbers
                    || request instanceof DeleteEntity it && it.persistenceId().equals("Cart|2")
                ? CompletableFuture.failedStage(new Overloaded("busy"))
                : store.ask(request, timeout);
          }

          @Override
          public CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout) {
            return store.holds(mayBeStale, timeout);
          }
        };
    var rejecting = new EntityChanges(client, changes.timeout(), Namespace.DEFAULT);
    Function<CleanupScope, Throwable> failureOf =
        cleanup -> {
          var run = new CleanupRun(KIT.system(), cleanup, rejecting, (entities, timeout) -> {});
          return catchThrowable(() -> CleanupRun.applyAll(preview(cleanup), run::apply));
        };

    assertThat(failureOf.apply(CleanupScope.ofId(Data.ENTITIES, "Cart|2")))
        .isInstanceOf(Overloaded.class);
    assertThat(
            failureOf.apply(CleanupScope.ofId(Data.ENTITIES, ID).with(RepairOption.RESET_NUMBERS)))
        .isInstanceOf(OutcomeUnknown.class);
    assertThat(failureOf.apply(CleanupScope.ofPrefix(Data.ENTITIES, "Cart|")))
        .isInstanceOf(OutcomeUnknown.class)
        .hasMessageContaining("busy");
    assertThat(ids).filteredOn(id -> changes.await(changes.inspect(id)).hasData()).hasSize(1);
  }

  @Test
  @DisplayName("an id that looks empty may have a snapshot in another plugin")
  void looksEmpty() throws Exception {
    append(ID);
    await(changes.deleteEventsTo(ID, 1));

    assertThat(risks(preview(CleanupScope.ofPrefix(Data.ENTITIES, "Cart|"))))
        .contains("looks empty");
  }

  @Test
  @DisplayName("a reset fails until the projections of a state have seen its deletion")
  void resetOfState() throws Exception {
    var impatient = new EntityChanges(store, Duration.ofMillis(99), Namespace.DEFAULT);
    store.write(new SaveState(ID, TestEvents.state(1, 5, 1)));
    store.write(
        new Register(
            "carts", 0, "1", Optional.empty(), List.of(new Feed(Feed.Kind.STATES_BY_TAG, "t"))));
    catchUp();
    await(changes.deleteEntity(ID, /* keepsState= */ false));

    assertThatThrownBy(() -> await(impatient.reset(ID, true, true)))
        .hasMessageContaining("yet to process its data: carts");

    catchUp();
    await(impatient.reset(ID, true, true));
    assertThat(await(changes.inspect(ID)).summary().revision()).isZero();
  }

  @Test
  @DisplayName("a snapshot before the first event is needed for a recovery")
  void initialSnapshot() throws Exception {
    store.write(new SaveSnapshot(ID, TestEvents.snapshot(0, 1)));
    append(ID);
    store.write(new SaveSnapshot(ID, TestEvents.snapshot(1, 1)));

    assertThat(risks(preview(CleanupScope.ofId(Data.SNAPSHOTS, ID))))
        .contains("no events for snapshot 0");
  }

  @Test
  @DisplayName("a snapshot is needed if a migrated history lacks an event before it")
  void gap() throws Exception {
    append(ID);
    store.write(Append.imported(ID, TestEvents.append(ID, 3, 3).events(), List.of()));
    store.write(new SaveSnapshot(ID, TestEvents.snapshot(3, 1)));

    assertThat(risks(preview(CleanupScope.ofId(Data.SNAPSHOTS, ID)))).contains("without event 2");
  }

  @Test
  @DisplayName("a missing event is also found behind more events than one inspection reads")
  void gapInLongHistory() throws Exception {
    append(ID);
    for (var number = 3; number <= 1200; number++) {
      store.write(Append.imported(ID, List.of(TestEvents.event(number, "w", 32_000)), List.of()));
    }
    store.write(new SaveSnapshot(ID, TestEvents.snapshot(1200, 1)));
    assertThat(await(changes.ask(new Inspect(ID, new SequenceRange(1, 1200)))).unreadTo())
        .isPositive();

    assertThat(risks(preview(CleanupScope.ofId(Data.SNAPSHOTS, ID)))).contains("without event 2,");
  }

  @Test
  @DisplayName("an event that was read from one namespace does not replace its twin in another")
  void otherNamespace() throws Exception {
    append(ID);
    var foreign = append("@b:" + ID);

    assertThatThrownBy(() -> replace(foreign, RepairOption.FORCE))
        .hasMessageContaining("Check the namespace");
  }

  @Test
  @DisplayName("a replacement is refused for a view that has applied the event, and for no other")
  void appliedByView() throws Exception {
    var offset = append(ID);
    var source = List.of(new Feed(Feed.Kind.EVENTS_BY_TAG, "a"));
    for (var view : List.of("carts", "behind")) {
      store.write(new Register(view, 0, "1", Optional.of(List.of()), source));
    }
    catchUp();

    var report = replace(offset, RepairOption.KEEP_SNAPSHOTS);

    assertThat(report.changes().getFirst().status()).isEqualTo(Status.REFUSED);
    assertThat(risks(report)).contains("ctl rebuild carts").doesNotContain("behind");
  }

  @Test
  @DisplayName("snapshots in another plugin do not silently outlast a replacement or a deletion")
  void otherSnapshotStore() throws Exception {
    var offset = append(ID);

    assertThat(risks(replace(offset))).contains("default snapshot store");
    assertThat(risks(replace(offset, RepairOption.KEEP_SNAPSHOTS))).isEmpty();
    assertThat(preview(CleanupScope.ofId(Data.ENTITIES, ID)).notes())
        .anyMatch(it -> it.contains("default snapshot store"));
  }
}
