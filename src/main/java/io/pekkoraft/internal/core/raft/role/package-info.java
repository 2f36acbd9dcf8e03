/**
 * The behaviors of a peer's actor: {@code Follower}, {@code PreCandidate}, {@code Candidate} and
 * {@code Leader}. They and their base class {@code Role} have the rules of Figure 2. A peer begins
 * as {@code Recovering}, which reads its journal. The documentation of the parent package says
 * where to start reading.
 */
package io.pekkoraft.internal.core.raft.role;
