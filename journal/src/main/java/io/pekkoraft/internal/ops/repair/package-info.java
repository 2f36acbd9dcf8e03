/**
 * Repairs that an operator requests: cleanups, which delete stored events, snapshots or whole
 * entities, and the replacement of an event's payload.
 *
 * <p>The event store itself would accept a harmful change, such as deleting events that an entity
 * needs in order to recover. {@code CleanupRun} and {@code EventReplacement} therefore first use
 * {@code RepairImpact} to determine how the change affects the projections and the recovery of
 * entities. The store's {@code EntityChanges} then makes each change and writes it to the audit
 * log.
 */
package io.pekkoraft.internal.ops.repair;
