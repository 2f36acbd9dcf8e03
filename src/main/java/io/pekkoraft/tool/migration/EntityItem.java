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
 * A part of what is stored under a persistence id. The items of an id have this order: the
 * deletion, the events from the oldest, the snapshots from the newest, the durable state.
 *
 * <p>Every source converts its rows to these, so the checks and the writes exist only once.
 * Payloads stay serialized.
 */
public sealed interface EntityItem {
  /** For messages, such as "event 7". */
  String name();

  /** The size of the payload and the metadata. */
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
    if (this instanceof Event || this instanceof Deletion || this instanceof Head) {
      return Part.EVENTS;
    }
    return this instanceof Snapshot ? Part.SNAPSHOTS : Part.STATE;
  }

  /** The sequence number or the revision. */
  default long number() {
    if (this instanceof Event event) {
      return event.value.sequenceNr();
    } else if (this instanceof Snapshot snapshot) {
      return snapshot.value.sequenceNr();
    } else if (this instanceof Head head) {
      return head.deletedTo;
    } else if (this instanceof DeletedState deleted) {
      return deleted.revision;
    }
    return this instanceof Deletion deletion ? deletion.sequenceNr : ((State) this).revision;
  }

  /** Encodes it for a {@link DiskTables}. Equal items give equal bytes. */
  default RecordOutput write(RecordOutput out) {
    if (this instanceof Event event) {
      return out.number('e').event(event.value);
    } else if (this instanceof Snapshot snapshot) {
      out.number('s').number(number()).number(snapshot.value.timestamp());
      return out.payload(snapshot.value.payload())
          .optional(snapshot.value.metadata(), RecordOutput::payload);
    } else if (this instanceof State state) {
      out.number('r').number(number()).number(state.timestamp);
      return out.payload(state.payload).text(state.tag);
    } else if (this instanceof Head head) {
      return out.number('h').number(number()).number(head.erasedAt).flag(head.exists);
    } else if (this instanceof DeletedState deleted) {
      return out.number('t').number(number()).number(deleted.timestamp).text(deleted.tag);
    }
    return out.number('d').number(number());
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

  /** The events up to this number are deleted, and their numbers must not be used again. */
  record Deletion(long sequenceNr) implements EntityItem {
    /** Both stores record a deletion only for an event that they have held. */
    public EventRecord placeholder() {
      return EventRecord.placeholder(sequenceNr);
    }

    @Override
    public String name() {
      return "the deletion of the events up to " + sequenceNr;
    }
  }

  /**
   * The numbers of an exported id, which precede its events. The offset of its row may be 0.
   *
   * @see io.pekkoraft.internal.store.ImportRequests.ImportHead
   */
  record Head(long deletedTo, long erasedAt, boolean exists) implements EntityItem {
    /** Of an id that has never had a deletion. */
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
   * @param tag empty if there is none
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

  /** Only an export has it: pekko-persistence-jdbc keeps no row for a deleted state. */
  record DeletedState(long revision, long timestamp, String tag) implements EntityItem {
    @Override
    public String name() {
      return "a deleted durable state";
    }
  }
}
