package io.pekkoraft.internal.store.client;

import java.time.Instant;
import java.util.Set;

/**
 * A serialized event of the event store, with details such as its offset and tags, as operator
 * tools read it.
 */
public interface StoredEvent extends StoredPayload {
  /**
   * Returns the persistence id of the event's entity, as the application knows it. The id does not
   * include the namespace prefix, with which the event store separates the data of different
   * tenants.
   */
  String persistenceId();

  /** Returns the sequence number of the event within its entity. Sequence numbers start at 1. */
  long sequenceNr();

  /**
   * Returns the position of the event in the order of all events. Queries deliver this value as a
   * {@code Sequence} offset.
   */
  long offset();

  /**
   * Returns the time of the write, with millisecond precision. The time comes from the leader's
   * node, unless the event already had a timestamp when it was written, as in a migration.
   */
  Instant timestamp();

  /** Returns the manifest of the event adapter, or an empty string if there is no such manifest. */
  String adapterManifest();

  /** Returns the tags under which {@code eventsByTag} finds the event. */
  Set<String> tags();
}
