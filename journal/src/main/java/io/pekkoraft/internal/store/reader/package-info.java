/**
 * Reads the results of the persistence queries of a node from the event store. A query reads one or
 * more <em>feeds</em>. A feed is an ordered sequence of <em>entries</em>, which are events, changes
 * of durable states, or persistence ids. A feed, such as all events with one tag, can be spread
 * over several event groups (Raft groups that each store a share of the entities). This package
 * merges the feed's entries from those groups by offset, that is, in the order of their writes. The
 * queries share one memory budget, and one long poll (watch) per group for new writes.
 *
 * <p>The package runs no application code. Each query has a {@link FeedReader}, and these readers
 * run as tasks of a single {@link ReaderHost}. A test can therefore run the package
 * deterministically, on one thread and with a virtual clock. See docs/internals/decisions.md.
 */
package io.pekkoraft.internal.store.reader;
