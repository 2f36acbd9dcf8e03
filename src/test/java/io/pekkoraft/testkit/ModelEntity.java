package io.pekkoraft.testkit;

import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteState;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.StateRecord;
import io.pekkoraft.internal.eventstore.TestEvents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A persistence id, and what the store must have of it. It makes one request at a time, and repeats
 * it until it has a result. No request changes anything if it takes effect again later.
 */
final class ModelEntity {
  static final String TAG = "a";

  /** With it, few events exceed a batch: their write is staged, and their deletion needs sweeps. */
  private static final String LONG_TAG = "b".repeat(4000);

  private static final int LARGE_BYTES = 100 << 10;

  /** What the store has acknowledged. */
  record Progress(long highest, long revision) {}

  final String id;
  private final EntityLoad load;
  private final SplittableRandom random;

  // These include the request that is under way.
  private final Map<Long, Payload> events = new HashMap<>();
  private final TreeMap<Long, Optional<Payload>> states = new TreeMap<>();
  private long highest;
  private long deletedTo;
  private Optional<SnapshotRecord> snapshot = Optional.empty();
  private boolean exists;

  private Progress acknowledged = new Progress(0, 0);
  private boolean isBusy;

  ModelEntity(String id, EntityLoad load, SplittableRandom random) {
    this.id = id;
    this.load = load;
    this.random = random;
  }

  /** Does nothing while a request is under way. */
  void act() {
    if (isBusy) {
      return;
    }
    switch (random.nextInt(60)) {
      case 0 -> append(20, 10, Set.of(TAG, LONG_TAG));
      case 1 -> append(1, 40 << 10, Set.of(TAG));
      case 2 -> saveSnapshot(LARGE_BYTES);
      case 3, 4 -> saveSnapshot(100);
      case 5 -> saveState(LARGE_BYTES);
      case 6, 7, 8, 9, 10, 11, 12, 13 -> saveState(100);
      case 14 -> deleteState();
      case 15, 16, 17, 18, 19, 20 -> deleteEvents();
      case 21, 22 -> deleteEntity();
      case 23, 24, 25, 26, 27 -> verify();
      default -> append(1 + random.nextInt(2), 20, Set.of(TAG));
    }
  }

  /** Stores events and a state with the offsets of another journal, from {@code first} on. */
  void migrate(long first) {
    var records = nextEvents(3, 20, Set.of(TAG));
    write(
        Append.imported(id, records, List.of(first, first + 1, first + 2)),
        () -> write(new SaveState(id, nextState(100), first + 3), () -> {}));
  }

  void append(int count, int bytes, Set<String> tags) {
    var expected = highest;
    write(new Append(id, expected, nextEvents(count, bytes, tags)), () -> {});
  }

  private List<EventRecord> nextEvents(int count, int bytes, Set<String> tags) {
    var records = new ArrayList<EventRecord>();
    for (var i = 0; i < count; i++) {
      var payload = load.newPayload(bytes);
      events.put(++highest, payload);
      records.add(new EventRecord(highest, 0, "w", payload, "", Optional.empty(), tags));
    }
    exists = true;
    return records;
  }

  private void saveSnapshot(int bytes) {
    if (exists && highest > snapshot.map(SnapshotRecord::sequenceNr).orElse(deletedTo)) {
      snapshot = Optional.of(new SnapshotRecord(highest, 1, load.newPayload(bytes)));
      write(
          new SaveSnapshot(id, snapshot.get()),
          () -> write(new DeleteSnapshots(id, SnapshotCriteria.upTo(highest - 1)), () -> {}));
    }
  }

  private void saveState(int bytes) {
    write(new SaveState(id, nextState(bytes)), () -> {});
  }

  private StateRecord nextState(int bytes) {
    var payload = Optional.of(load.newPayload(bytes));
    states.put(revision() + 1, payload);
    exists = true;
    return new StateRecord(revision(), 1, 1 + revision(), payload, TAG);
  }

  private void deleteState() {
    if (state().isPresent()) {
      states.put(revision() + 1, Optional.empty());
      write(new DeleteState(id, revision(), 1 + revision()), () -> {});
    }
  }

  private void deleteEvents() {
    deletedTo = Math.max(deletedTo, highest - random.nextInt(4));
    write(new DeleteEvents(id, deletedTo), () -> {});
  }

  private void deleteEntity() {
    if (exists) {
      exists = false;
      snapshot = Optional.empty();
      if (revision() > 0) {
        states.put(revision() + 1, Optional.empty());
      }
      deletedTo = highest + 1;
      write(new DeleteEntity(id, highest++), this::verify);
    }
  }

  private void write(IdRequest<?> request, Runnable next) {
    ask(
        request,
        result -> {
          acknowledged = new Progress(highest, revision());
          next.run();
        });
  }

  private <R> void ask(IdRequest<R> request, Consumer<R> next) {
    isBusy = true;
    load.ask(
        request,
        result -> {
          isBusy = false;
          next.accept(result);
        });
  }

  /** Reads all that the store has of the id. */
  void verify() {
    replay(1);
  }

  private void replay(long from) {
    ask(
        TestEvents.replay(id, from),
        page -> {
          var next = Math.max(from, deletedTo + 1);
          for (var event : page.events()) {
            require(event.sequenceNr() > deletedTo, "has a deleted event again");
            require(
                event.sequenceNr() == next && event.payload().equals(events.get(next++)),
                "has lost or changed an event");
          }
          if (page.hasMore()) {
            replay(next);
          } else {
            require(
                next == highest + 1 && page.highestSequenceNr() == highest,
                "has other events than it has written");
            verifySnapshotAndState();
          }
        });
  }

  private void verifySnapshotAndState() {
    ask(
        new LoadSnapshot(id, SnapshotCriteria.ALL),
        loaded -> {
          require(loaded.equals(snapshot), "has another snapshot than its last");
          ask(
              new LoadState(id),
              stored ->
                  require(
                      stored.map(StateRecord::revision).orElse(0L) == revision()
                          && stored.flatMap(StateRecord::payload).equals(state()),
                      "has another durable state than its last"));
        });
  }

  private void require(boolean holds, String problem) {
    if (!holds) {
      load.fail(id + " " + problem + ".");
    }
  }

  /** Whether a feed's entry is something that this entity has written. */
  boolean hasWritten(Feed feed, FeedPage.Entry entry) {
    return entry
        .payload()
        .equals(
            feed.isOfStates()
                ? states.get(entry.number())
                : Optional.ofNullable(events.get(entry.number())));
  }

  private Optional<Payload> state() {
    return states.getOrDefault(revision(), Optional.empty());
  }

  long revision() {
    return states.isEmpty() ? 0 : states.lastKey();
  }

  long deletedTo() {
    return deletedTo;
  }

  Progress acknowledged() {
    return acknowledged;
  }

  boolean isBusy() {
    return isBusy;
  }
}
