/**
 * The replicated journal, read journal, snapshot store and durable state store for Pekko
 * Persistence. They serialize payloads, keep the calls of each persistence id in order, and leave
 * the rest to the event store. {@code pekko-raft-persistence.conf} defines them.
 */
package io.pekkoraft.internal.store.plugin;
