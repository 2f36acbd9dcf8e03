/**
 * Restores data directories (each holds one node's data) from a backup or from the archive (the
 * continuous backup, which consists of base backups and of segments with the later writes). A
 * <em>standby</em> is a restore that keeps applying new segments until an operator promotes it to a
 * new cluster.
 *
 * <p>Each future node runs a {@code Standby} for its own {@code StandbyDirectory}. The nodes never
 * communicate directly, but share a few stored objects through {@code StandbyCoordination}. A
 * {@code Promotion} records there the archive position at which the new cluster starts, and the
 * layout of that cluster. An ordinary restore is a standby whose end position is fixed from the
 * start, and {@code LocalRestore} runs such a standby for each of its directories in one process.
 *
 * <p>docs/internals/decisions.md explains the design.
 */
package io.pekkoraft.internal.recovery.standby;
