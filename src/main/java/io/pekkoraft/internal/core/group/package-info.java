/**
 * Connects Raft peers with an actor system. The classes in this package create and restart peers,
 * register their addresses, send requests to the leader, and collect the status of the peers.
 *
 * <p>Clients find the leader as described in thesis §6.2. The other classes have no counterpart in
 * the Raft paper.
 */
package io.pekkoraft.internal.core.group;
