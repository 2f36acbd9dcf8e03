package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.raft.wal.PayloadSerializer.SerializedPayload;
import java.util.Optional;

/**
 * An event of a persistent actor, in the serialized form in which the {@link EmbeddedJournal}
 * stores it.
 *
 * @param timestamp the timestamp of Pekko's {@code PersistentRepr}, in milliseconds since the
 *     epoch. The journal stores the value that it receives, and does not set it to the time of the
 *     write
 * @param writer Pekko's {@code writerUuid}, which identifies the actor instance that wrote the
 *     event
 * @param adapterManifest the manifest that is passed to the event adapter on replay, or an empty
 *     string if the event has no such manifest
 */
record WalEvent(
    String persistenceId,
    long sequenceNr,
    long timestamp,
    String writer,
    String adapterManifest,
    SerializedPayload event,
    Optional<SerializedPayload> metadata) {}
