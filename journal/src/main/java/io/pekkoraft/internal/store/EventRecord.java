package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * One serialized event of a persistence id, as it is written to and read from the event store.
 *
 * @param sequenceNr the sequence number of the event, at least 1
 * @param timestamp the time of the event, in milliseconds since 1970. In a write request, 0 makes
 *     the store use the time of the write
 * @param writer the id of the incarnation of the entity that persisted the event (Pekko's writer
 *     UUID)
 * @param adapterManifest the manifest of the event adapter, or the empty string if there is no
 *     manifest
 */
public record EventRecord(
    long sequenceNr,
    long timestamp,
    String writer,
    Payload payload,
    String adapterManifest,
    Optional<Payload> metadata,
    Set<String> tags) {
  private static final String MIGRATION = "pekko-raft-migration";

  /** Returns the tags in ascending order, so that equal events are stored as equal bytes. */
  public Set<String> sortedTags() {
    return tags.size() < 2 ? tags : new TreeSet<>(tags);
  }

  public EventRecord withPayload(Payload newPayload) {
    return new EventRecord(
        sequenceNr, timestamp, writer, newPayload, adapterManifest, metadata, tags);
  }

  public EventRecord withTimestamp(long newTimestamp) {
    return new EventRecord(
        sequenceNr, newTimestamp, writer, payload, adapterManifest, metadata, tags);
  }

  public EventRecord withTags(Set<String> newTags) {
    return new EventRecord(
        sequenceNr, timestamp, writer, payload, adapterManifest, metadata, newTags);
  }

  public EventRecord withSequenceNr(long number) {
    return new EventRecord(number, timestamp, writer, payload, adapterManifest, metadata, tags);
  }

  /**
   * Returns an empty event that stands in for the events that another journal had deleted before a
   * migration. The migration stores the placeholder and deletes it immediately, so that the entity
   * keeps its sequence number.
   */
  public static EventRecord placeholder(long sequenceNr) {
    var nothing = new Payload(0, "", Bytes.EMPTY);
    return new EventRecord(sequenceNr, 1, MIGRATION, nothing, "", Optional.empty(), Set.of());
  }

  public boolean isPlaceholder() {
    return writer.equals(MIGRATION) && payload.serializerId() == 0 && payload.bytes().size() == 0;
  }
}
