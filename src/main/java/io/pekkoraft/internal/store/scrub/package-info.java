/**
 * Finds damage before a reader does: reads a node's files, and compares the data of its replicas
 * with that of the other nodes. The repair is the ordinary copy to a peer that has lost its state.
 */
package io.pekkoraft.internal.store.scrub;
