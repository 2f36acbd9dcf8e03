/**
 * The parts of a leader, which exist for one term: replication and heartbeats (§5.3), commands and
 * sessions (§8), reads (thesis §6.4), membership changes (§6), sending snapshots (§7) and
 * leadership transfer (thesis §3.10). The role {@code Leader} routes its messages to these parts.
 */
package io.pekkoraft.internal.core.raft.leader;
