/**
 * Connects the peers of an actor system to other nodes: starts the transport and the failure
 * detector, and passes each inbound message to its receiver.
 */
package io.pekkoraft.internal.core.transport.node;
