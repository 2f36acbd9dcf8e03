package io.pekkoraft.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Reply;
import io.pekkoraft.model.Entity.State;
import io.pekkoraft.model.Entity.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The model of one entity, which records all versions that the entity has had. Only one thread may
 * use a history at a time.
 *
 * <p>A write that has failed may have been stored, or may still be stored later, so it stays
 * pending until a reply shows which write received its sequence number. For example, if the writes
 * A and B both fail for sequence number 8, a recovery may find version 7, A or B; after a recovery
 * has found A, finding either 7 or B is an error.
 */
final class History {
  /** The result of one atomic write. Deletions and the first version have no events. */
  record Version(Reply reply, List<Event> events, Interval time) {}

  /** An event as queries deliver it. */
  record Stored(String persistenceId, long sequenceNr, Object event) {}

  private record Pending(List<Event> events, Instant begin) {}

  /**
   * @param versions how many the entity had then. A write follows, so a restore with more has it
   */
  private record Replacement(long sequenceNr, String remark, int versions) {}

  private final List<Replacement> replacements = new ArrayList<>();
  private final Entity entity;
  private final List<Version> versions;
  private final Map<Reply, Pending> pending = new HashMap<>();

  History(Entity entity) {
    this(
        entity,
        List.of(
            new Version(
                new Reply(0, State.EMPTY), List.of(), new Interval(Instant.MIN, Instant.MIN))));
  }

  private History(Entity entity, List<Version> versions) {
    this.entity = entity;
    this.versions = new ArrayList<>(versions);
  }

  Entity entity() {
    return entity;
  }

  List<Version> versions() {
    return List.copyOf(versions);
  }

  Reply current() {
    return versions.get(versions.size() - 1).reply();
  }

  boolean exists() {
    return !current().state().equals(State.EMPTY);
  }

  /** Records a write before it is sent, and returns the reply that acknowledges it. */
  Reply begin(List<Event> events) {
    var numbers = entity.type() == Type.PROFILE ? 1 : events.size();
    var result = new Reply(current().number() + numbers, current().state().after(events));
    pending.put(result, new Pending(events, Interval.now()));
    return result;
  }

  /** Requires that a reply shows the current version or a pending write, which then is current. */
  void observe(Reply reply) {
    var write = pending.get(reply);
    if (write != null) {
      versions.add(new Version(reply, write.events(), Interval.since(write.begin())));
      pending.clear();
    }
    assertThat(reply)
        .as("%s, with the pending writes %s", entity, pending.keySet())
        .isEqualTo(current());
  }

  /** Records the deletion of the whole entity, which uses up one number. */
  void deleted(Interval time) {
    if (exists()) {
      versions.add(new Version(new Reply(current().number() + 1, State.EMPTY), List.of(), time));
    }
  }

  /** A copy that ends with the version that a restored cluster has. */
  History upTo(Reply restored) {
    var replies = versions.stream().map(Version::reply).toList();
    assertThat(restored).as("the restored version of %s", entity).isIn(replies);
    var copy = new History(entity, versions.subList(0, replies.indexOf(restored) + 1));
    replacements.stream()
        .filter(it -> it.versions() < copy.versions.size())
        .forEach(copy.replacements::add);
    return copy;
  }

  void replaced(long sequenceNr, String remark) {
    replacements.add(new Replacement(sequenceNr, remark, versions.size()));
  }

  String remarkOf(long sequenceNr) {
    return replacements.stream()
        .filter(it -> it.sequenceNr() == sequenceNr)
        .map(Replacement::remark)
        .reduce("", (older, newer) -> newer);
  }

  /** The remarks that a later replacement has removed. */
  List<String> replacedRemarks() {
    return replacements.stream()
        .filter(it -> !it.remark().equals(remarkOf(it.sequenceNr())))
        .map(Replacement::remark)
        .toList();
  }

  /** The events since the last deletion of the entity in their order, each with its time. */
  Map<Stored, Interval> events() {
    return events(/* withDeleted= */ false);
  }

  /** All events that the entity has ever had, in their order. */
  Set<Stored> eventsWithDeleted() {
    return events(/* withDeleted= */ true).keySet();
  }

  /** The events that were deleted, or that retention may have deleted. */
  List<Stored> deletableEvents() {
    var kept = events().keySet();
    var deletableTo = current().number() - Entity.SNAPSHOT_EVERY;
    return eventsWithDeleted().stream()
        .filter(event -> event.sequenceNr() <= deletableTo || !kept.contains(event))
        .toList();
  }

  private Map<Stored, Interval> events(boolean withDeleted) {
    var events = new LinkedHashMap<Stored, Interval>();
    for (var version : versions) {
      if (version.events().isEmpty() && !withDeleted) {
        events.clear();
      }
      var sequenceNr = version.reply().number() - version.events().size();
      for (var event : version.events()) {
        events.put(new Stored(entity.persistenceId(), ++sequenceNr, event), version.time());
      }
    }
    return events;
  }

  /** The secrets that only deleted or replaced versions have had. */
  List<String> deletedSecrets() {
    return versions.stream()
        .map(version -> version.reply().state().secret())
        .filter(secret -> !secret.isEmpty() && !secret.equals(current().state().secret()))
        .distinct()
        .toList();
  }
}
