package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * The newest selected snapshot of a persistence id, and the first page of the events after it.
 *
 * @param repairedAt see {@link EntityInventory#repairedAt}
 */
public record LoadedEntity(Optional<SnapshotRecord> snapshot, EventPage page, long repairedAt) {}
