/**
 * Connects the peers (Raft group members) of an actor system to other nodes. {@code RaftNode}
 * starts the transport and the failure detector, and {@code InboundMessageHandler} passes each
 * inbound message to its receiver.
 */
package io.pekkoraft.internal.core.transport.node;
