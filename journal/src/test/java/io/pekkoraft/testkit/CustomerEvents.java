package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Describe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.ReadEventAdapter;

/**
 * The entities of the simulated application {@link CustomerViewLoad}, with a record of all requests
 * that their clients have sent and all results that the clients have received. Each write is
 * retried until it is acknowledged, so the history of an entity is known without reading the event
 * store.
 */
final class CustomerEvents {
  static final List<String> TYPES = List.of("Customer", "Order");
  static final String TAG = "shop";

  /** The time of something that has not happened. */
  static final Duration NEVER = Duration.ofDays(100_000);

  static final String SETTINGS =
      """
      pekko-raft.persistence.journal {
        event-adapters.parts = "%s"
        event-adapter-bindings."java.lang.String" = parts
      }
      """
          .formatted(SplittingAdapter.class.getName());

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** What an event is for. Its payload lists its parts. */
  enum Kind {
    POST("post"),
    /** The event adapter splits it. */
    ADAPTED("post+more"),
    /** The source or the handler splits it. */
    DOUBLE("post,more"),
    /** The event adapter drops it. */
    OBSOLETE(""),
    /** Only the second release has a use for it, and a filtering source drops it. */
    NOTE("note"),
    /** The handler always fails on it. */
    BAD("bad"),
    /** The last event of an entity, for which the handler deletes all rows of the entity. */
    FORGET("forget"),
    /** Like {@link #FORGET}, but the handler always fails on it. */
    BAD_FORGET("bad-forget");

    final String payload;

    Kind(String payload) {
      this.payload = payload;
    }

    List<String> parts() {
      return split(payload, "[+,]");
    }

    boolean isBad() {
      return this == BAD || this == BAD_FORGET;
    }

    boolean forgets() {
      return this == FORGET || this == BAD_FORGET;
    }
  }

  /** Turns a stored event into none, one or two. */
  public static final class SplittingAdapter implements ReadEventAdapter {
    public SplittingAdapter() {}

    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.create(split((String) event, "\\+").toArray());
    }
  }

  static List<String> split(String text, String separator) {
    return Stream.of(text.split(separator)).filter(it -> !it.isEmpty()).toList();
  }

  /** An event that has been sent. */
  static final class Event {
    final Entity entity;
    final long number;
    final Kind kind;
    boolean isAcknowledged;

    /** When retention first asked to delete the event. */
    Duration expiredAt = NEVER;

    private Event(Entity entity, Kind kind) {
      this.entity = entity;
      this.number = entity.events.size() + 1;
      this.kind = kind;
    }

    @Override
    public String toString() {
      return "event " + number + " (" + kind + ") of " + entity;
    }
  }

  /** A customer or an order. */
  static final class Entity {
    final String id;
    final List<Event> events = new ArrayList<>();

    /** When the first request to delete or erase the entity was sent. */
    Duration deletedAt = NEVER;

    /** When an erasure without force first succeeded. */
    Duration erasedAt = NEVER;

    /** Whether an operator has asked for an erasure that does not wait for the views. */
    boolean isForced;

    private Entity(String id) {
      this.id = id;
    }

    boolean isDeleted() {
      return !deletedAt.equals(NEVER);
    }

    boolean isErased() {
      return !erasedAt.equals(NEVER);
    }

    boolean isForgotten() {
      return events.stream().anyMatch(it -> it.kind.forgets());
    }

    boolean isWriting() {
      return events.stream().anyMatch(it -> !it.isAcknowledged);
    }

    @Override
    public String toString() {
      return id;
    }
  }

  private final Hosts hosts;
  private final List<Entity> entities = new ArrayList<>();

  CustomerEvents(Hosts hosts) {
    this.hosts = hosts;
  }

  List<Entity> entities() {
    return List.copyOf(entities);
  }

  Stream<Event> all() {
    return entities.stream().flatMap(it -> it.events.stream());
  }

  /** The store may know only the slice of an event that a view has skipped. */
  boolean hasBadEventInSliceOf(Entity entity) {
    var slice = Slices.sliceOf(entity.id);
    return all().anyMatch(it -> it.kind.isBad() && Slices.sliceOf(it.entity.id) == slice);
  }

  Entity create(String type) {
    var entity = new Entity(type + "|" + Integer.toHexString(hosts.random().nextInt()));
    entities.add(entity);
    return entity;
  }

  /** Appends events in one write. The result is the last of them, once it is acknowledged. */
  CompletableFuture<Event> write(Entity entity, List<Kind> kinds) {
    var before = entity.events.size();
    kinds.forEach(kind -> entity.events.add(new Event(entity, kind)));
    var events = List.copyOf(entity.events.subList(before, entity.events.size()));
    var last = events.get(events.size() - 1);
    hosts.record(entity + " writes " + kinds + " up to event " + last.number);
    var stored = new CompletableFuture<Event>();
    var append = new Append(entity.id, before, events.stream().map(this::recordOf).toList());
    keepSending(append, () -> stored.complete(last), stored);
    return stored.whenComplete((done, none) -> events.forEach(it -> it.isAcknowledged = true));
  }

  private EventRecord recordOf(Event event) {
    var payload = StoredEntity.payloadOf(event.kind.payload);
    return new EventRecord(event.number, 0, "writer", payload, "", Optional.empty(), Set.of(TAG));
  }

  private void keepSending(Append append, Runnable onStored, CompletableFuture<?> stored) {
    if (stored.isDone()) {
      return;
    }
    if (!hosts.running().isEmpty()) {
      var host = hosts.anyOf(hosts.running());
      host.ask(append)
          .thenRun(onStored)
          .exceptionallyCompose(failure ->
              host.ask(new Describe(append.persistenceId()))
                  .thenAccept(summary -> {
                    if (summary.highestSequenceNr() > append.expectedSequenceNr()) {
                      onStored.run();
                    }
                  }));
    }
    hosts.later(RETRY_INTERVAL, () -> keepSending(append, onStored, stored));
  }
}
