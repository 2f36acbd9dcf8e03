/**
 * The cleanups and event replacements that an operator requests. The store would accept a harmful
 * change, so {@code CleanupRun} and {@code EventReplacement} first let {@code RepairImpact} find
 * out what the change means for recoveries and projections. {@code EntityChanges} of the store then
 * makes and logs each change.
 */
package io.pekkoraft.internal.ops.repair;
