/**
 * The replicated durable state store, which implements Pekko's durable state interfaces, including
 * the queries for state changes. It is built on the event store, which keeps the data of Pekko
 * Persistence in Raft groups.
 */
package io.pekkoraft.internal.store.plugin.state;
