/**
 * Connects Raft peers with an actor system. The classes in this package create and restart peers,
 * register their addresses, send requests to the leader, and collect the status of the peers.
 *
 * <p>Clients find the leader as described in §6.2 of Ongaro's Raft thesis.
 */
package io.pekkoraft.internal.core.group;
