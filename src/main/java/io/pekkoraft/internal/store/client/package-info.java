/**
 * The event store as the plugins use it: serializes payloads, takes requests from any node to the
 * writer at their group's leader, and repeats them across elections.
 */
package io.pekkoraft.internal.store.client;
