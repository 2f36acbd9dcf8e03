/**
 * A standby: a restore from the archive that goes on applying new segments, until it is promoted.
 * Each future node runs a {@code Standby} for its own {@code StandbyDirectory}. The nodes never
 * talk to each other, but share a few objects, the {@code StandbyCoordination}. A {@code Promotion}
 * fixes one cut and the ids of the new cluster there. A restore is a standby with a fixed end, and
 * {@code LocalRestore} runs one for each of its directories. docs/internals/decisions/recovery.md
 * has the reasons.
 */
package io.pekkoraft.internal.recovery.standby;
