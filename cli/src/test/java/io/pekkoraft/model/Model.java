package io.pekkoraft.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Reply;
import io.pekkoraft.model.Entity.Type;
import io.pekkoraft.model.History.Stored;
import io.pekkoraft.model.History.Version;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The expected contents of the event store in the model test, with one {@link History} for each
 * entity. Between two steps of the test, no write is pending, so the model then describes the
 * contents exactly.
 */
final class Model {
  static final int ENTITIES_PER_TYPE = 4;

  private final List<History> histories;
  private final Map<Stored, Long> offsets;

  /** The events that the view of {@link Trail} may lack, each with the time at which that began. */
  private final Map<Stored, Interval> givenUp = new HashMap<>();

  private Model(List<History> histories, Map<Stored, Long> offsets) {
    this.histories = List.copyOf(histories);
    this.offsets = new HashMap<>(offsets);
  }

  static Model empty() {
    var histories = new ArrayList<History>();
    for (var type : Type.values()) {
      for (var i = 0; i < ENTITIES_PER_TYPE; i++) {
        // Consecutive names would have neighboring slices, and so one group.
        histories.add(
            new History(
                new Entity(
                    type,
                    UUID.nameUUIDFromBytes(new byte[] {(byte) i}).toString().substring(0, 8))));
      }
    }
    return new Model(histories, Map.of());
  }

  List<History> histories() {
    return histories;
  }

  List<History> histories(Type type) {
    return histories.stream().filter(history -> history.entity().type() == type).toList();
  }

  /** The events of all ledgers that match a filter, each with its time. */
  Map<Stored, Interval> ledgerEvents(Predicate<Event> filter) {
    var events = new LinkedHashMap<Stored, Interval>();
    histories(Type.LEDGER).forEach(history -> events.putAll(history.events()));
    events.keySet().removeIf(stored -> !filter.test((Event) stored.event()));
    return events;
  }

  /**
   * The events that an instance of the view gets, by their offsets. Deleted events count too,
   * because the view catches up before each step, and a deletion changes no row.
   */
  NavigableMap<Long, Stored> projectedEvents(String tag) {
    var events = new TreeMap<Long, Stored>();
    histories(Type.LEDGER).stream()
        .flatMap(history -> history.eventsWithDeleted().stream())
        .filter(stored -> ((Event) stored.event()).tags().contains(tag))
        .forEach(stored -> events.put(offsets.get(stored), stored));
    return events;
  }

  /** Records that an operator has accepted a view without these events. */
  void giveUp(Collection<Stored> events, Interval time) {
    events.forEach(event -> givenUp.putIfAbsent(event, time));
  }

  boolean isGivenUp(Stored event) {
    return givenUp.containsKey(event);
  }

  boolean hasGivenUpEvents() {
    return !givenUp.isEmpty();
  }

  /** The store chooses an event's offset, but must keep it through restores. */
  void observeOffset(Stored event, long offset) {
    offsets.putIfAbsent(event, offset);
    assertThat(offset).as("the offset of %s", event).isEqualTo(offsets.get(event));
  }

  /**
   * The model of a restored cluster; this one is unchanged. Requires that the entities are those of
   * a single instant within {@code time}: each version that they have was begun by then, and none
   * that they lack was acknowledged.
   */
  Model restored(Interval time, Map<Entity, Reply> found) {
    var restored = new ArrayList<History>();
    var lastKept = new ArrayList<Version>();
    var firstLost = new ArrayList<Version>();
    for (var history : histories) {
      var prefix = history.upTo(found.get(history.entity()));
      var length = prefix.versions().size();
      restored.add(prefix);
      lastKept.add(prefix.versions().get(length - 1));
      history.versions().stream().skip(length).limit(1).forEach(firstLost::add);
    }
    assertThat(lastKept)
        .as("restored, but begun after %s", time)
        .noneMatch(kept -> time.isBefore(kept.time()));
    assertThat(firstLost)
        .as("lost, but acknowledged before %s", time)
        .noneMatch(lost -> lost.time().isBefore(time));
    for (var kept : lastKept) {
      assertThat(firstLost)
          .as("lost, but acknowledged before the restored %s", kept)
          .noneMatch(lost -> lost.time().isBefore(kept.time()));
    }
    var model = new Model(restored, offsets);
    model.givenUp.putAll(givenUp);
    model.givenUp.values().removeIf(time::isBefore);
    return model;
  }
}
