/**
 * The behaviors of a peer's actor. {@code Follower}, {@code PreCandidate}, {@code Candidate},
 * {@code Leader} and their base class {@code Role} implement the rules of Figure 2 of the Raft
 * paper. {@code InterimLeader} is an additional role that is not in the paper. A peer starts in the
 * behavior {@code Recovering}, which waits for the peer's journal and snapshot to be read. The
 * documentation of the parent package suggests where to start reading.
 */
package io.pekkoraft.internal.core.raft.role;
