/**
 * Changes the number of groups while the store serves: copies the old groups into new ones, and
 * takes the placement table from phase to phase. The writers follow the table by themselves.
 * Depends on the client, the schema and the placement; docs/internals/decisions/regrouping.md has
 * the design.
 */
package io.pekkoraft.internal.eventstore.regroup;
