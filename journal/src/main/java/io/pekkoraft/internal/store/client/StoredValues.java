package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.util.ByteString;

/**
 * Converts the event store's records to the {@link StoredEvent}, {@link StoredSnapshot} and {@link
 * StoredState} values that operator tools work with.
 */
public final class StoredValues {
  private StoredValues() {}

  private interface Serialized extends StoredPayload {
    Payload payload();

    @Override
    default int serializerId() {
      return payload().serializerId();
    }

    @Override
    default String manifest() {
      return payload().manifest();
    }

    @Override
    default ByteString bytes() {
      return ByteString.fromByteBuffer(payload().bytes().buffer());
    }
  }

  private record Event(
      String persistenceId,
      long sequenceNr,
      long offset,
      Instant timestamp,
      String adapterManifest,
      Set<String> tags,
      Payload payload)
      implements StoredEvent, Serialized {}

  private record Snapshot(long sequenceNr, Instant timestamp, Payload payload)
      implements StoredSnapshot, Serialized {}

  private record State(long revision, Instant timestamp, Optional<String> tag, Payload payload)
      implements StoredState, Serialized {}

  public static List<StoredEvent> events(String localId, EventPage page) {
    return IntStream.range(0, page.events().size())
        .mapToObj(index -> event(localId, page.events().get(index), page.offsets().get(index)))
        .toList();
  }

  private static StoredEvent event(String id, EventRecord event, long offset) {
    var time = Instant.ofEpochMilli(event.timestamp());
    return new Event(
        id,
        event.sequenceNr(),
        offset,
        time,
        event.adapterManifest(),
        event.tags(),
        event.payload());
  }

  public static StoredSnapshot snapshot(SnapshotRecord snapshot) {
    var time = Instant.ofEpochMilli(snapshot.timestamp());
    return new Snapshot(snapshot.sequenceNr(), time, snapshot.payload());
  }

  /**
   * Converts the record of a durable state. Returns empty if the record is the tombstone of a
   * deleted state.
   */
  public static Optional<StoredState> state(StateRecord state) {
    var time = Instant.ofEpochMilli(state.timestamp());
    var tag = Optional.of(state.tag()).filter(text -> !text.isEmpty());
    return state.payload().map(payload -> new State(state.revision(), time, tag, payload));
  }

  /**
   * Returns the payload of a value without copying its bytes. The value must have been created by
   * this class.
   */
  public static Payload payloadOf(StoredPayload value) {
    return ((Serialized) value).payload();
  }
}
