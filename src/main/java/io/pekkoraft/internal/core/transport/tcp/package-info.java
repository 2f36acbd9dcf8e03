/**
 * The transport that sends messages between nodes over the library's own TCP connections,
 * implemented with Netty. This package also contains the event loops that run both the connections
 * and the actors of the Raft peers.
 */
package io.pekkoraft.internal.core.transport.tcp;
