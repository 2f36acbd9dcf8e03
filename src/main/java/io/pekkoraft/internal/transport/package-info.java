/**
 * Carries peer messages, client requests and coalesced heartbeats between nodes, over Pekko's
 * remoting or the library's own TCP connections, and detects unreachable nodes. This is the network
 * that the Raft paper assumes (§2): it may lose, delay, duplicate and reorder messages.
 *
 * <p>May depend on Netty, the value types in {@code io.pekkoraft}, {@code internal.protocol},
 * {@code internal.serialization}, {@code internal.util}, {@code io.pekkoraft.tls}, and the rules in
 * {@code internal.election} and {@code internal.log}.
 */
package io.pekkoraft.internal.transport;
