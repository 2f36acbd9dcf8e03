package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.MAX_BATCH_BYTES;
import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.TestEvents.payload;
import static io.pekkoraft.internal.store.TestEvents.replay;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class RepairRulesTest {
  private static final String ID = "cart-1";

  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, MAX_BATCH_BYTES, () -> 42);

  private static ReplaceEvent replace(long sequenceNr, int oldSize, int newSize) {
    return new ReplaceEvent(
        ID,
        sequenceNr,
        payload(oldSize).sha256(),
        payload(newSize),
        true,
        1,
        Optional.empty(),
        ReplaceEvent.UNFENCED);
  }

  private EntityInventory inventory() {
    return store.execute(new Inspect(ID, SequenceRange.ALL));
  }

  private DeleteEntity previewedDeletion() {
    return new DeleteEntity(
        ID,
        inventory().highest(),
        Optional.of(inventory().version()),
        false,
        inventory().repairedAt(),
        /* isRemoval= */ false);
  }

  private Prune dropSnapshots(long to, Optional<Long> kept) {
    return new Prune(ID, Optional.of(SnapshotCriteria.upTo(to)), kept, 1, inventory().repairedAt());
  }

  private void assertRefused(EventRequest<?> request, String reason) {
    var before = store.lastBatch();
    assertThatThrownBy(() -> store.execute(request)).hasMessageContaining(reason);
    assertThat(store.lastBatch()).isEqualTo(before);
  }

  private List<Mutations> stepsOf(EventRequest<?> request) {
    var change =
        new MutationBuilder(WriterHandover.lastOffset(store), request.slice(), 42, MAX_BATCH_BYTES);
    TestEvents.decide(request, store).decision().applyTo(change);
    return change.finish();
  }

  @Test
  @DisplayName("a replacement changes only the payload, of any size, and may be repeated")
  void onlyThePayload() {
    store.execute(append(ID, 1, 3));
    store.execute(new Append(ID, 3, List.of(event(5, "w", 2))));
    var before = store.execute(replay(ID, 1));
    var keys = keyKinds(store);

    for (var request :
        List.of(replace(5, 2, 200_000), replace(5, 200_000, 70_000), replace(5, 70_000, 3))) {
      store.execute(request);
      store.execute(request);

      var expected = new ArrayList<>(before.events());
      expected.set(3, expected.get(3).withPayload(request.payload()));
      assertThat(store.execute(replay(ID, 1)))
          .isEqualTo(new EventPage(expected, before.offsets(), false, 5, 0, 0));
      assertThat(TestEvents.entries(store, new Feed(Feed.Kind.EVENTS_BY_TAG, "a")).get(3).payload())
          .contains(request.payload());
    }
    assertThat(keyKinds(store)).isEqualTo(keys.replace("n", "no") + "y");
  }

  @Test
  @DisplayName("a replacement needs the old hash and a stored event")
  void refusals() {
    store.execute(append(ID, 1, 3));
    store.execute(new SaveSnapshot(ID, snapshot(2, 1)));
    assertRefused(replace(2, 9, 3), "has changed");
    assertRefused(replace(4, 2, 3), "does not exist");

    store.execute(new DeleteEvents(ID, 1));
    assertRefused(replace(1, 2, 3), "does not exist");
    assertRefused(replace(2, 2, 3), "snapshots may be needed");
  }

  @Test
  @DisplayName("a replacement deletes its key, which leads to an erasure")
  void erasure() {
    store.execute(append(ID, 1, 1));
    var deleted = new ArrayList<byte[]>();
    stepsOf(replace(1, 2, 3)).get(0).forEach((key, value) -> {}, deleted::add);
    assertThat(deleted).containsExactly(new Keys(ID).event(1));
  }

  @Test
  @DisplayName("a large replacement that ends after any batch leaves the old payload, and no piece")
  void interrupted() {
    store.execute(new Append(ID, 0, List.of(event(1, "w", 100_000))));
    var keys = keyKinds(store);
    var steps = stepsOf(replace(1, 100_000, 200_000));
    assertThat(steps).hasSizeGreaterThan(3);

    for (var count = 1; count < steps.size(); count++) {
      steps.subList(0, count).forEach(store::write);
      assertThat(store.execute(replay(ID, 1)).events()).containsExactly(event(1, "w", 100_000));
      StagedKeys.cleanup(store).forEach(store::write);
      assertThat(keyKinds(store)).isEqualTo(keys);
    }
  }

  @Test
  @DisplayName("all snapshots that include a replaced event are dropped, unless they are kept")
  void snapshots() {
    store.execute(append(ID, 1, 10));
    LongStream.rangeClosed(4, 1503)
        .forEach(it -> store.execute(new SaveSnapshot(ID, snapshot(it, 1))));

    store.execute(
        new ReplaceEvent(ID, 5, payload(2).sha256(), payload(3), false, 1, Optional.empty(), 0));
    assertThat(inventory().snapshots()).hasSize(1500);
    store.execute(replace(5, 3, 4));
    assertThat(inventory().snapshotsIn(0, Long.MAX_VALUE)).containsExactly(4L);
    assertThat(store.execute(replay(ID, 5)).events().get(0).payload()).isEqualTo(payload(4));
  }

  @Test
  @DisplayName("a deletion notices each kind of write since its preview, and may be repeated")
  void writtenSincePreview() {
    store.execute(append(ID, 1, 1));
    for (var write :
        List.of(
            append(ID, 2, 2),
            new SaveSnapshot(ID, snapshot(2, 1)),
            new SaveSnapshot(ID, new SnapshotRecord(2, 999, payload(2))),
            new SaveState(ID, state(1, 5, 1)))) {
      var deletion = previewedDeletion();
      store.execute(write);
      assertRefused(deletion, "written meanwhile");
    }

    var deletion = previewedDeletion();
    assertThat(store.execute(deletion)).isEqualTo(3).isEqualTo(store.execute(deletion));
    assertThat(TestEvents.entries(store, new Feed(Feed.Kind.IDS, ""))).isEmpty();
    assertRefused(append(ID, 3, 3), "deleted");
  }

  @Test
  @DisplayName("delayed copies of a deletion and a reset spare a new history with the same numbers")
  void delayedCopies() {
    store.execute(append(ID, 1, 1));
    var deletion = previewedDeletion();
    var reset = new ResetNumbers(ID, store.execute(deletion), 0);
    store.execute(reset);
    store.execute(reset);

    store.execute(append(ID, 1, 1));
    assertRefused(deletion, "written meanwhile");
    store.execute(append(ID, 2, 2));
    assertRefused(reset, "written meanwhile");
    store.execute(new SaveState(ID, state(1, 5, 1)));
    assertRefused(new ResetNumbers(ID, 0, 1), "written meanwhile");
  }

  @ParameterizedTest
  @ValueSource(strings = {"replace", "drop", "delete"})
  @DisplayName("a repair refuses the snapshots and deletions of those who have read before it")
  void fence(String kind) {
    store.execute(append(ID, 1, 2));
    store.execute(new SaveSnapshot(ID, snapshot(2, 1)));
    EventRequest<?> repair =
        switch (kind) {
          case "replace" -> replace(1, 2, 3);
          case "drop" -> dropSnapshots(2, Optional.empty());
          default -> previewedDeletion();
        };
    store.execute(repair);
    var repairedAt = inventory().repairedAt();
    store.execute(repair);

    assertRefused(new SaveSnapshot(ID, snapshot(3, 1), 0, 0), "Restart its actor");
    assertRefused(new DeleteEvents(ID, 2, 0), "Restart its actor");
    assertRefused(new DeleteSnapshots(ID, SnapshotCriteria.ALL, 0), "Restart its actor");
    store.execute(new SaveSnapshot(ID, snapshot(3, 1), 0, repairedAt));
  }

  @Test
  @DisplayName("dropping snapshots fences only with the newest, and notices a still newer one")
  void newestSnapshot() {
    LongStream.rangeClosed(1, 1500)
        .forEach(it -> store.execute(new SaveSnapshot(ID, snapshot(it, 1))));
    store.execute(dropSnapshots(1, Optional.of(1500L)));
    assertThat(inventory().repairedAt()).isZero();

    assertRefused(dropSnapshots(1499, Optional.empty()), "written meanwhile");
    store.execute(dropSnapshots(1500, Optional.empty()));
    assertThat(inventory().snapshots()).isEmpty();
    assertThat(inventory().repairedAt()).isPositive();
  }

  @Test
  @DisplayName("a replacement drops no snapshot if the one to recover from has gone")
  void keptSnapshot() {
    store.execute(append(ID, 1, 3));
    store.execute(new SaveSnapshot(ID, snapshot(3, 1)));
    store.execute(new DeleteEvents(ID, 1));
    var request =
        new ReplaceEvent(ID, 2, payload(2).sha256(), payload(3), true, 2, Optional.of(1L), 0);
    assertRefused(request, "snapshot before it");

    store.execute(new SaveSnapshot(ID, snapshot(1, 1)));
    store.execute(request);
    store.execute(request); // Its own fence does not refuse a repetition.
  }

  @Test
  @DisplayName("no deletion or replacement from before a reset touches the id's next history")
  void reusedId() {
    store.execute(append(ID, 1, 1));
    var ofEvents = new DeleteEvents(ID, 1, 0);
    var reset = new ResetNumbers(ID, 1, 0, 0);
    store.execute(ofEvents);
    store.execute(reset);
    store.execute(reset);

    store.execute(append(ID, 1, 1));
    store.execute(new SaveSnapshot(ID, snapshot(1, 1)));
    store.execute(new SaveState(ID, state(1, 5, 1)));
    assertRefused(ofEvents, "after it was read");
    assertRefused(
        new ReplaceEvent(ID, 1, payload(2).sha256(), payload(3), true, 1, Optional.empty(), 0),
        "after it was read");
    assertRefused(new DeleteEntity(ID, 1, Optional.empty(), true, 0, false), "after it was read");
    assertRefused(new DeleteSnapshots(ID, SnapshotCriteria.ALL, 0), "after it was read");
    assertRefused(new DeleteState(ID, 2, 6, 0), "after it was read");
    assertRefused(new Prune(ID, Optional.empty(), Optional.of(1L), 2, 0), "meanwhile");
    assertRefused(
        new Prune(ID, Optional.of(SnapshotCriteria.ALL), Optional.empty(), 1, 0), "meanwhile");
    store.execute(new DeleteEvents(ID, 1));
    assertRefused(reset, "after it was read");
  }

  @Test
  @DisplayName("a durable state that reaches the same revision after a reset has another version")
  void reusedState() {
    store.execute(new SaveState(ID, state(1, 5, 1)));
    var deletion = previewedDeletion();
    store.execute(new ResetNumbers(ID, store.execute(deletion), 2));

    store.execute(new SaveState(ID, state(1, 5, 1)));
    assertRefused(deletion, "written meanwhile");
  }

  @Test
  @DisplayName("a reset first sweeps, and leaves only the marks of deletions and repairs")
  void reset() {
    store.execute(append(ID, 1, 1500));
    store.execute(new SaveState(ID, state(1, 5, 100_000)));
    store.execute(replace(1, 2, 3));
    stepsOf(previewedDeletion()).forEach(store::write);
    assertThat(keyKinds(store)).contains("e");

    store.execute(new ResetNumbers(ID, 1501, 2));

    assertThat(keyKinds(store)).isEqualTo("XXXXnoxxxxy");
    assertThat(inventory().replacedAt()).isPositive();
  }

  @Test
  @DisplayName("an inventory says up to which offset a history was too long to read")
  void longHistory() {
    store.execute(
        new Append(
            ID, 0, LongStream.rangeClosed(1, 600).mapToObj(it -> event(it, "w", 32_000)).toList()));
    assertThat(inventory().unreadTo()).isGreaterThan(store.execute(replay(ID, 1)).offsets().get(0));
    assertThat(store.execute(new Inspect(ID, new SequenceRange(1, 9))).unreadTo()).isZero();
  }
}
