package io.pekkoraft.testkit;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Records what a simulation has observed about one persistence id, and checks that the observations
 * are consistent. The outcome of a write may remain unknown, so a write counts as stored only after
 * an acknowledgement, a recovery or a query has shown it. All acknowledgements, recoveries and
 * queries must agree on a single history, from which no stored write is missing.
 */
final class EntityHistory {
  private final Hosts hosts;
  private final String id;
  private final boolean hasEvents;
  private final Map<Integer, Long> attempted = new HashMap<>();
  private final TreeMap<Long, Written> stored = new TreeMap<>();
  private long mayBeDeletedTo;
  private long deletedTo;
  private long erasedTo;
  private long snapshot;
  private boolean isErasing;

  /** What a recovery or a query must see, because it was known before it began. */
  record Known(long highest, long snapshot, long deletedTo, long erasedTo) {}

  EntityHistory(Hosts hosts, String id, boolean hasEvents) {
    this.hosts = hosts;
    this.id = id;
    this.hasEvents = hasEvents;
  }

  Known known() {
    return new Known(stored.isEmpty() ? 0 : stored.lastKey(), snapshot, deletedTo, erasedTo);
  }

  /** Also of the writes that are deleted. */
  Stream<Long> storedNumbers() {
    return stored.keySet().stream();
  }

  void attempted(Written write) {
    attempted.put(write.value(), write.number());
  }

  /**
   * @param number under which the store has it
   */
  void stored(long number, Written write) {
    require(
        write.isEmpty()
            ? !hasEvents && number <= mayBeDeletedTo()
            : write.isIntact() && attempted.getOrDefault(write.value(), -1L) == number,
        "has something that it has never written as",
        number);
    var before = stored.put(number, write);
    require(
        before == null || before.value() == write.value(), "has two different writes as", number);
    if (hasEvents) {
      requireAdjacent(stored.lowerEntry(number), stored.floorEntry(number));
      requireAdjacent(stored.floorEntry(number), stored.higherEntry(number));
    }
  }

  private void requireAdjacent(Map.Entry<Long, Written> earlier, Map.Entry<Long, Written> later) {
    if (earlier != null && later != null && !mayBeErased(earlier.getKey())) {
      require(
          later.getValue().previous() >= earlier.getKey(),
          "has gone on without its event",
          earlier.getKey());
    }
  }

  /** An actor applies an event while it recovers. */
  void replayed(Known before, Written state, Written event) {
    require(
        event.previous() == state.number(),
        "is replayed with a gap or a repetition at",
        event.number());
    require(event.number() > before.snapshot(), "has lost its snapshot", before.snapshot());
    stored(event.number(), event);
  }

  void recovered(Known before, Written state) {
    require(
        state.number() >= before.highest() || hasEvents && mayBeErased(before.highest()),
        "has recovered without its write",
        before.highest());
    require(
        state.isEmpty() || state.number() > before.erasedTo(),
        "has recovered the deleted write",
        state.number());
    require(state.endsWrite(), "has recovered a part of an atomic write, up to", state.number());
    if (state.number() > 0) {
      stored(state.number(), state);
    }
  }

  void snapshotSaved(long number) {
    snapshot = Math.max(snapshot, number);
  }

  void deletionBegins(long through) {
    mayBeDeletedTo = Math.max(mayBeDeletedTo, through);
  }

  void deleted(long through) {
    deletedTo = Math.max(deletedTo, through);
  }

  /** An operator begins to delete the whole entity. */
  void erasureBegins() {
    isErasing = true;
  }

  void erased(long through) {
    isErasing = false;
    erasedTo = through;
    deletionBegins(through);
    deleted(through);
  }

  private boolean mayBeErased(long number) {
    return isErasing || number <= erasedTo;
  }

  long mayBeDeletedTo() {
    return isErasing ? Long.MAX_VALUE : mayBeDeletedTo;
  }

  private void require(boolean holds, String problem, long number) {
    if (!holds) {
      hosts.fail(id + " " + problem + " " + number + ".");
    }
  }
}
