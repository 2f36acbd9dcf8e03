/**
 * Repairs a peer that has lost the end of its journal or its snapshot, with the help of the leader.
 * {@code FollowerRepair} explains the protocol. {@code LogRenewal} restarts a group whose quorum is
 * lost for good.
 */
package io.pekkoraft.internal.core.raft.feature.repair;
