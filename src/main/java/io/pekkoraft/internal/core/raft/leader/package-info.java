/**
 * The components of the leader role, which are created when a peer wins an election and last for
 * one term. They implement replication and heartbeats (§5.3), client commands and sessions (§8),
 * reads (thesis §6.4), membership changes (§6), sending snapshots (§7) and leadership transfer
 * (thesis §3.10). The role class {@code Leader} routes its messages to these components.
 */
package io.pekkoraft.internal.core.raft.leader;
