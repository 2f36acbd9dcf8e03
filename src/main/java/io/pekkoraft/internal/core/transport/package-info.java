/**
 * The network layer between nodes: the messages that nodes exchange, the addresses of Raft peers,
 * and the interface that a transport implements. This layer provides the network that the Raft
 * paper assumes (§2), which may lose, delay, duplicate and reorder messages.
 */
package io.pekkoraft.internal.core.transport;
