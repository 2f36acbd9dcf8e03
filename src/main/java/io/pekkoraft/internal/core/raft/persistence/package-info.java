/**
 * Persists the term, the vote and the log (persistent state in Figure 2 of the Raft paper) as
 * events of a Pekko Persistence actor, and writes and reads snapshots (§7) on threads that may
 * block.
 */
package io.pekkoraft.internal.core.raft.persistence;
