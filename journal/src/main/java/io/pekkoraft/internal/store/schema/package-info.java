/**
 * Defines the keys and records that an event group stores, and how each request reads or changes
 * them. An event group is a Raft group that stores a share of the event store's entities.
 *
 * <p>{@link io.pekkoraft.internal.store.schema.RequestRules} is the entry point. It turns a request
 * and a read handle (a snapshot of the group's data) into a result and a set of mutations. {@link
 * io.pekkoraft.internal.store.schema.Keys} lists all kinds of keys. The code in this package does
 * not start threads, read the system clock or interact with Raft.
 */
package io.pekkoraft.internal.store.schema;
