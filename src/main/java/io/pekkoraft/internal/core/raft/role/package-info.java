/**
 * The behaviors of a peer's actor: recovering, follower, pre-candidate, candidate and leader (§5.1
 * to §5.4, Figure 2; pre-vote: thesis §9.6). A message handler returns the role that handles the
 * next message. Only {@code RoleTransitions} creates roles.
 */
package io.pekkoraft.internal.core.raft.role;
