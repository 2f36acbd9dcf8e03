/**
 * The parts of a peer that outlast its roles: the persistent state (Figure 2), the outbox, the
 * election timer (§5.2), applying entries (§5.3) and taking snapshots (§7).
 *
 * <p>May depend on the packages of rules, {@code internal.raft.protocol} and {@code
 * internal.raft.persistence}. The network, the clock and random numbers come from {@code
 * PeerEnvironment}, so that a simulation can replay a run.
 */
package io.pekkoraft.internal.raft.peer;
