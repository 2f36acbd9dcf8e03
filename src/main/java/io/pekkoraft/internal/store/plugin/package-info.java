/**
 * The Pekko Persistence plugins that are backed by the replicated event store: the journal, the
 * read journal, the snapshot store and the durable state store. The plugins serialize payloads and
 * keep the calls for each persistence id in order, and they delegate everything else to the event
 * store. They are configured in {@code pekko-raft-persistence.conf}.
 */
package io.pekkoraft.internal.store.plugin;
