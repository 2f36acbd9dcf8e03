/**
 * The transport that sends messages between nodes over the library's own TCP connections,
 * implemented with Netty. This package also contains the event loops that run the connections, and
 * that can run the actors of the Raft peers as well.
 */
package io.pekkoraft.internal.core.transport.tcp;
