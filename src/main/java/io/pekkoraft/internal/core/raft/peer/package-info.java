/**
 * The parts of a peer that outlast its roles: the persistent state (Figure 2), the outbox, the
 * election timer (§5.2), applying entries (§5.3) and taking snapshots (§7). The interface {@code
 * PeerFeature} connects the roles to everything that goes beyond the paper and the thesis.
 */
package io.pekkoraft.internal.core.raft.peer;
