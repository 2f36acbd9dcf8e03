/**
 * The messages between nodes, the addresses of peers, and the interface of a transport. This is the
 * network that the Raft paper assumes (§2): it may lose, delay, duplicate and reorder messages.
 */
package io.pekkoraft.internal.core.transport;
