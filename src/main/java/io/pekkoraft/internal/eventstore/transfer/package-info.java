/**
 * Lets any node read the data of a group in pages, from a view that the node of a replica holds.
 * The reader pulls, so one {@code Throttle} there paces both nodes. Depends on the replicas, the
 * writers and the scrub; docs/internals/decisions/transfer.md has the design.
 */
package io.pekkoraft.internal.eventstore.transfer;
