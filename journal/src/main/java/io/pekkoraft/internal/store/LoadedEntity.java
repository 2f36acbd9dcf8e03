package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * The data with which the recovery of an entity starts, as returned for an {@link
 * EventRequest.Recover}: the newest snapshot that matches the selection criteria, and the first
 * page of the events after that snapshot.
 *
 * @param repairedAt the offset (position in the order of all writes) of the entity's last repair,
 *     or 0. Certain administrative changes count as repairs, such as replacing an event or
 *     resetting the sequence numbers. See {@link EntityInventory#repairedAt}
 */
public record LoadedEntity(Optional<SnapshotRecord> snapshot, EventPage page, long repairedAt) {}
