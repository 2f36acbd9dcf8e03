/**
 * The layer with one Raft peer (§5 to §7): its actor and roles, the rules that they apply, and its
 * write-ahead log and snapshot files. Network, clock and randomness are injected, so the same code
 * runs in the simulator.
 */
package io.pekkoraft.internal.core.raft;
