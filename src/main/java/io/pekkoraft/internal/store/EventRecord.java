package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * An event of a persistence id.
 *
 * @param sequenceNr at least 1
 * @param timestamp in milliseconds since 1970. In a request, 0 stands for the time of the write
 * @param writer identifies the incarnation of the entity that has persisted the event
 * @param adapterManifest the manifest of the event adapter; empty if there is none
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

  /** The tags in ascending order, so that equal events are stored as equal bytes. */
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

  /** Stands for the events that another journal has deleted. A migration deletes it at once. */
  public static EventRecord placeholder(long sequenceNr) {
    var nothing = new Payload(0, "", Bytes.EMPTY);
    return new EventRecord(sequenceNr, 1, MIGRATION, nothing, "", Optional.empty(), Set.of());
  }

  public boolean isPlaceholder() {
    return writer.equals(MIGRATION) && payload.serializerId() == 0 && payload.bytes().size() == 0;
  }
}
