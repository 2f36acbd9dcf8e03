package io.pekkoraft.admin;

import java.time.Instant;
import java.util.Set;
import org.apache.pekko.annotation.DoNotInherit;
import org.apache.pekko.util.ByteString;

/**
 * An event as the event store holds it. {@code StoredEntities.deserialize} returns the event
 * object.
 */
@DoNotInherit
public interface StoredEvent {
  /** The number of the event within its entity, from 1. */
  long sequenceNr();

  /** Its place in the order of all events, which a query delivers as a {@code Sequence}. */
  long offset();

  /** The time of the write in whole milliseconds, by the clock of the leader's node. */
  Instant timestamp();

  /** The identifier of the Pekko serializer that has written {@link #bytes}. */
  int serializerId();

  /** The manifest of that serializer, often a class name. */
  String manifest();

  /** The manifest of the event adapter; empty if there is none. */
  String adapterManifest();

  /** The output of the serializer. */
  ByteString bytes();

  /** The tags by which {@code eventsByTag} finds the event. */
  Set<String> tags();
}
