/**
 * The messages between nodes, the addresses of peers, and the interface of a transport with its
 * implementation on Pekko's remoting. This is the network that the Raft paper assumes (§2): it may
 * lose, delay, duplicate and reorder messages.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, {@code internal.raft.protocol}, {@code
 * internal.raft.serialization} and {@code internal.common.util}, but not on its subpackages.
 */
package io.pekkoraft.internal.transport;
