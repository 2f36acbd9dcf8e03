package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import java.util.Optional;
import java.util.Set;

/**
 * A part of what is stored under a persistence id. The items of an id have this order: the
 * deletion, the events from the oldest, the snapshots from the newest, the durable state.
 */
public sealed interface Item {
  /** For messages, such as "event 7". */
  String name();

  /** The size of the payload. */
  default int bytes() {
    return 0;
  }

  /** The events up to this number are deleted, and their numbers must not be used again. */
  record Deletion(long sequenceNr) implements Item {
    /** Both stores record a deletion only for an event that they have held. */
    public EventRecord placeholder() {
      return new EventRecord(
          sequenceNr,
          1,
          "pekko-raft-migration",
          new Payload(0, "", Bytes.EMPTY),
          "",
          Optional.empty(),
          Set.of());
    }

    @Override
    public String name() {
      return "the deletion of the events up to " + sequenceNr;
    }
  }

  record Event(EventRecord value) implements Item {
    @Override
    public String name() {
      return "event " + value.sequenceNr();
    }

    @Override
    public int bytes() {
      return value.payload().bytes().size();
    }
  }

  record Snapshot(SnapshotRecord value) implements Item {
    @Override
    public String name() {
      return "snapshot " + value.sequenceNr();
    }

    @Override
    public int bytes() {
      return value.payload().bytes().size();
    }
  }

  /**
   * @param tag empty if there is none
   */
  record State(long revision, long timestamp, Payload payload, String tag) implements Item {
    @Override
    public String name() {
      return "revision " + revision + " of the durable state";
    }

    @Override
    public int bytes() {
      return payload.bytes().size();
    }
  }

  /** It is never copied, because pekko-persistence-jdbc keeps no row for a deleted state. */
  record DeletedState() implements Item {
    @Override
    public String name() {
      return "a deleted durable state";
    }
  }
}
