/**
 * The Pekko Persistence plugins: the journal, the read journal, the snapshot store and the durable
 * state store. They serialize payloads, and keep their data in the event store, which is this
 * library's Raft-replicated storage for events, snapshots and durable states. The plugins are
 * configured in {@code pekko-raft-persistence.conf}.
 */
package io.pekkoraft.internal.store.plugin;
