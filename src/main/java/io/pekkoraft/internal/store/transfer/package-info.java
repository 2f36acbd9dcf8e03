/**
 * Moves the data of replicas between nodes: as the files of a checkpoint, for copies and backups,
 * and as pages of keys, for exports. The reader pulls, so one {@code Throttle} there paces both
 * nodes. Depends on the replicas, the writers and the scrub;
 * docs/internals/decisions/event-store.md has the design.
 */
package io.pekkoraft.internal.store.transfer;
