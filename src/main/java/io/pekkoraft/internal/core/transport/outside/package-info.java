/**
 * The protocol of outside clients, which connect to a node's port without being nodes themselves.
 * {@link io.pekkoraft.internal.core.transport.outside.GroupConnections} is the client's side, and
 * {@link io.pekkoraft.internal.core.transport.outside.ServedConnection} is the node's. The package
 * has no sockets, threads or clocks, so that the simulator runs both sides unchanged.
 */
@NullMarked
package io.pekkoraft.internal.core.transport.outside;

import org.jspecify.annotations.NullMarked;
