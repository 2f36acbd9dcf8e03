/**
 * The configurations in a peer's log, and the joint consensus by which a group changes from one to
 * the next (§6; learners: thesis §4.2).
 */
package io.pekkoraft.internal.core.raft.rules.membership;
