/**
 * The transport over the library's own TCP connections, and the event loops that run the
 * connections and the peers.
 *
 * <p>May depend on Netty, {@code io.pekkoraft.tls}, {@code internal.raft.rules.log}, {@code
 * internal.transport} and what it depends on.
 */
package io.pekkoraft.internal.transport.tcp;
