package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.raft.wal.PayloadSerializer.SerializedPayload;
import java.util.Optional;

/**
 * An event of a persistent actor, in the serialized form in which the journal stores it.
 *
 * @param timestamp when the event was persisted, in milliseconds since the epoch
 * @param writer Pekko's {@code writerUuid}, which identifies the actor instance that wrote the
 *     event
 * @param adapterManifest the manifest that is passed to the event adapter on replay; empty if there
 *     is none
 */
record WalEvent(
    String persistenceId,
    long sequenceNr,
    long timestamp,
    String writer,
    String adapterManifest,
    SerializedPayload event,
    Optional<SerializedPayload> metadata) {}
