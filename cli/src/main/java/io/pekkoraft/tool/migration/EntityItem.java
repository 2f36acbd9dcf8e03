package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import java.util.Optional;
import java.util.Set;

/**
 * One piece of the data that is stored under a persistence id, such as an event, a snapshot or a
 * durable state.
 *
 * <p>A migration copies data between another journal and the event store (this library's replicated
 * storage for Pekko Persistence). Every source of a migration converts its rows to these items, so
 * the sources share the code that writes the data. Payloads remain serialized.
 *
 * <p>{@link RaftStorage#read} returns the items of an id in this order: the {@link Deletion} that
 * records up to which sequence number events were deleted, the events from oldest to newest, the
 * snapshots from newest to oldest, and the durable state.
 */
public sealed interface EntityItem {
  /** Returns a description of the item for use in messages, such as "event 7". */
  String name();

  /** Returns the combined size of the item's payload and metadata, in bytes. */
  default int bytes() {
    return 0;
  }

  private static int sizeOf(Payload payload, Optional<Payload> metadata) {
    return payload.bytes().size() + metadata.map(present -> present.bytes().size()).orElse(0);
  }

  default Set<String> tags() {
    if (this instanceof Event event) {
      return event.value.tags();
    } else if (this instanceof State state && !state.tag.isEmpty()) {
      return Set.of(state.tag);
    }
    return this instanceof DeletedState it && !it.tag.isEmpty() ? Set.of(it.tag) : Set.of();
  }

  default Part part() {
    return switch (this) {
      case Event _, Deletion _, Head _ -> Part.EVENTS;
      case Snapshot _ -> Part.SNAPSHOTS;
      case State _, DeletedState _ -> Part.STATE;
    };
  }

  /**
   * Returns the sequence number of an event, snapshot or deletion, the revision of a durable state,
   * or the {@code deletedTo} of a {@link Head}.
   */
  default long number() {
    return switch (this) {
      case Event event -> event.value.sequenceNr();
      case Snapshot snapshot -> snapshot.value.sequenceNr();
      case Head head -> head.deletedTo;
      case DeletedState deleted -> deleted.revision;
      case Deletion deletion -> deletion.sequenceNr;
      case State state -> state.revision;
    };
  }

  /**
   * Encodes this item for storage in {@link DiskTables}. Equal items are encoded as equal bytes.
   */
  default RecordOutput write(RecordOutput out) {
    return switch (this) {
      case Event event -> out.number('e').event(event.value);
      case Snapshot snapshot -> {
        out.number('s').number(number()).number(snapshot.value.timestamp());
        yield out.payload(snapshot.value.payload())
            .optional(snapshot.value.metadata(), RecordOutput::payload);
      }
      case State state -> {
        out.number('r').number(number()).number(state.timestamp);
        yield out.payload(state.payload).text(state.tag);
      }
      case Head head -> out.number('h').number(number()).number(head.erasedAt).flag(head.exists);
      case DeletedState deleted ->
          out.number('t').number(number()).number(deleted.timestamp).text(deleted.tag);
      case Deletion _ -> out.number('d').number(number());
    };
  }

  static EntityItem read(RecordInput in) {
    return switch (in.integer()) {
      case 'e' -> new Event(in.event());
      case 's' ->
          new Snapshot(
              new SnapshotRecord(
                  in.number(), in.number(), in.payload(), in.optional(RecordInput::payload)));
      case 'r' -> new State(in.number(), in.number(), in.payload(), in.text());
      case 'h' -> new Head(in.number(), in.number(), in.flag());
      case 't' -> new DeletedState(in.number(), in.number(), in.text());
      default -> new Deletion(in.number());
    };
  }

  /**
   * Records that the events up to and including {@code sequenceNr} have been deleted, and that
   * their sequence numbers must not be reused.
   *
   * <p>A source may also have marked a single event as deleted while earlier events of the same id
   * still exist. It then yields this item after those events. In that position, the item states
   * only that the event {@code sequenceNr} is deleted, and the earlier events remain (see {@link
   * SourceRow}).
   */
  record Deletion(long sequenceNr) implements EntityItem {
    /**
     * Returns a dummy event with the sequence number of this deletion. To record the deletion in
     * the event store or in pekko-persistence-jdbc, a migration writes this event and marks it as
     * deleted.
     */
    public EventRecord placeholder() {
      return EventRecord.placeholder(sequenceNr);
    }

    @Override
    public String name() {
      return "the deletion of the events up to " + sequenceNr;
    }
  }

  /**
   * The head record of an entity, which states how far the entity's events have been deleted. The
   * only source of a migration that yields this item is an export file (see {@code ctl export}),
   * and the item is copied before the entity's events.
   *
   * <p>A migration wraps each item in a {@link SourceRow}, which adds the persistence id and an
   * offset (a position in the results of queries). The row of a head record holds the offset at
   * which the query for persistence ids lists the entity. If the row's offset is 0, the entity is
   * listed at the offset of its next event, if there is one.
   *
   * @param deletedTo the sequence number up to which the events have been deleted
   * @param erasedAt the sequence number of the last deletion of the whole entity, or 0 if there was
   *     no such deletion or the sequence numbers have been reset since. Like an event, such a
   *     deletion uses up one sequence number
   * @param exists normally false if the whole entity, including any durable state, has been deleted
   *     and not written since
   * @see io.pekkoraft.internal.store.ImportRequests.ImportHead
   */
  record Head(long deletedTo, long erasedAt, boolean exists) implements EntityItem {
    /** The head record of an entity that exists and has never had a deletion. */
    public static final Head PLAIN = new Head(0, 0, true);

    @Override
    public String name() {
      return "its sequence numbers";
    }
  }

  record Event(EventRecord value) implements EntityItem {
    @Override
    public String name() {
      return "event " + value.sequenceNr();
    }

    @Override
    public int bytes() {
      return sizeOf(value.payload(), value.metadata());
    }
  }

  record Snapshot(SnapshotRecord value) implements EntityItem {
    @Override
    public String name() {
      return "snapshot " + value.sequenceNr();
    }

    @Override
    public int bytes() {
      return sizeOf(value.payload(), value.metadata());
    }
  }

  /**
   * The current revision of a durable state.
   *
   * @param tag the state's tag, or the empty string if the state has no tag
   */
  record State(long revision, long timestamp, Payload payload, String tag) implements EntityItem {
    @Override
    public String name() {
      return "revision " + revision + " of the durable state";
    }

    @Override
    public int bytes() {
      return payload.bytes().size();
    }
  }

  /**
   * The tombstone of a deleted durable state. Only the event store and its exports contain this
   * item, because pekko-persistence-jdbc keeps no row for a deleted state.
   */
  record DeletedState(long revision, long timestamp, String tag) implements EntityItem {
    @Override
    public String name() {
      return "a deleted durable state";
    }
  }
}
