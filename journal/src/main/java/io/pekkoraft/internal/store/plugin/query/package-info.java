/**
 * The read journal, which implements Pekko Persistence Query on top of the event store. It turns
 * feeds (the ordered entries that a query reads, such as all events with one tag) into Pekko
 * streams, and converts between positions in the store and Pekko's offsets.
 */
package io.pekkoraft.internal.store.plugin.query;
