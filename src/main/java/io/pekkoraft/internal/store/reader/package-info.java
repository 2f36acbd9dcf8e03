/**
 * Reads the results of the persistence queries of a node from the event store. The result of a
 * query is called a <em>feed</em>, and its <em>entries</em> are events, changes of durable states,
 * or persistence ids. A feed, such as all events with one tag, is spread over several event groups
 * (Raft groups that each store a share of the entities). This package merges the feed's entries
 * from those groups by offset, that is, in the order of their writes. The queries share one memory
 * budget, and one long poll (watch) per group for new writes.
 *
 * <p>The package runs no application code, and its readers run as tasks of a single {@link
 * ReaderHost}. A test can therefore run the package deterministically, on one thread and with a
 * virtual clock. See docs/internals/decisions/event-store.md.
 */
package io.pekkoraft.internal.store.reader;
