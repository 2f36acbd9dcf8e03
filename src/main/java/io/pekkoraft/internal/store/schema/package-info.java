/**
 * The keys and records of the event store, and what each request does to them. {@link
 * io.pekkoraft.internal.store.schema.RequestRules} turns a request and a read handle of the store
 * into a result and a change. Nothing here knows threads, clocks or Raft.
 */
package io.pekkoraft.internal.store.schema;
