package io.pekkoraft.admin;

import java.time.Instant;
import java.util.Set;

/**
 * An event as the event store holds it. {@code StoredEntities.deserialize} returns the event
 * object.
 *
 * @param sequenceNr the number of the event within its entity, from 1
 * @param offset its place in the order of all events, which a query delivers as a {@code Sequence}
 * @param timestamp the time of the write, by the clock of the node that led the entity's group
 * @param serializerId the identifier of the Pekko serializer that has written {@code bytes}
 * @param manifest the manifest of that serializer, often a class name
 * @param adapterManifest the manifest of the event adapter; empty if there is none
 */
public record StoredEvent(
    long sequenceNr,
    long offset,
    Instant timestamp,
    int serializerId,
    String manifest,
    String adapterManifest,
    Bytes bytes,
    Set<String> tags) {}
