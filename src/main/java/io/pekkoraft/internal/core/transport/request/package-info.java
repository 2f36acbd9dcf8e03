/**
 * Carries requests to the Raft peers and the {@link NodeService}s of other nodes, and carries their
 * replies back (thesis §6.2). {@code OutboundRequests} is the sending side, and {@code
 * InboundRequests} is the receiving side.
 */
package io.pekkoraft.internal.core.transport.request;
