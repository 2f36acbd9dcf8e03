/**
 * Reads the entries for all queries of a node. A query's feed, such as all events with one tag, is
 * spread over several event groups (Raft groups that each store a share of the entities), and this
 * package merges the entries of those groups in offset order. The queries share one memory budget,
 * and one long poll (watch) per group for new writes.
 *
 * <p>The package runs no application code, and all of its work runs as tasks of a single {@link
 * ReaderHost}, so that the simulator can replay it. See docs/internals/decisions/event-store.md.
 */
package io.pekkoraft.internal.store.reader;
