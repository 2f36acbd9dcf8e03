/**
 * Repairs a peer that has lost its snapshot or the most recent writes of its journal, with the help
 * of the leader. {@code FollowerRepair} explains the protocol. {@code LogRenewal} restarts a group
 * that has permanently lost its quorum.
 */
package io.pekkoraft.internal.core.raft.feature.repair;
