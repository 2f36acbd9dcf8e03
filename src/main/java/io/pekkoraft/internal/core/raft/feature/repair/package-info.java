/**
 * Repairs a peer that has lost its snapshot or the most recent writes of its journal (the storage
 * for its term, vote and log), with the help of the leader. {@code FollowerRepair} explains the
 * protocol. {@code LogRenewal} lets a peer start in a new group at a higher term and index, for
 * example after its former group has permanently lost its quorum.
 */
package io.pekkoraft.internal.core.raft.feature.repair;
