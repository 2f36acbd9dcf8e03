package io.pekkoraft.internal.store.client;

import java.time.Instant;
import java.util.Set;

/** An event as the event store holds it. */
public interface StoredEvent extends StoredPayload {
  /** The persistence id of its entity, without the namespace. */
  String persistenceId();

  /** The number of the event within its entity, from 1. */
  long sequenceNr();

  /** Its place in the order of all events, which a query delivers as a {@code Sequence}. */
  long offset();

  /** The time of the write in whole milliseconds, by the clock of the leader's node. */
  Instant timestamp();

  /** The manifest of the event adapter; empty if there is none. */
  String adapterManifest();

  /** The tags by which {@code eventsByTag} finds the event. */
  Set<String> tags();
}
