/**
 * The client side of the event store, which the persistence plugins use, and the server that
 * receives its requests from other nodes. This package serializes payloads, delivers requests from
 * any node to the writer of their event group (a Raft group that stores a share of the entities),
 * and retries them across leader elections. The writer is the actor that serves a group's requests
 * on the leader's node.
 */
package io.pekkoraft.internal.store.client;
