/**
 * Repairs that an operator requests: cleanups, which delete stored events, snapshots or whole
 * entities, and the replacement of an event's payload.
 *
 * <p>The event store itself would accept a harmful change, such as deleting events that an entity
 * needs in order to recover. {@code CleanupRun} and {@code EventReplacement} therefore first use
 * {@code RepairImpact} to determine how the change affects the recovery of entities and the
 * projections. The store's {@code EntityChanges} then makes and logs each change.
 */
package io.pekkoraft.internal.ops.repair;
