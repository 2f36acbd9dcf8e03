/**
 * The components that a peer keeps when it changes between the follower, candidate and leader
 * roles. They cover the persistent state (Figure 2), outgoing messages, the election timer (§5.2),
 * applying entries (§5.3) and taking snapshots (§7). The interface {@code PeerFeature} connects the
 * roles to most of the functionality that goes beyond the Raft paper and Ongaro's thesis.
 */
package io.pekkoraft.internal.core.raft.peer;
