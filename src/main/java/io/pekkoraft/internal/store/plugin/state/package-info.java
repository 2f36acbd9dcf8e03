/**
 * The replicated durable state store, which implements Pekko's durable state interfaces on top of
 * the event store, including the queries for state changes.
 */
package io.pekkoraft.internal.store.plugin.state;
