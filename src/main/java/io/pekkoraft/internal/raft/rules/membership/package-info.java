/**
 * The configurations in a peer's log, and the joint consensus by which a group changes from one to
 * the next (§6; learners: thesis §4.2).
 *
 * <p>May depend on the value types in {@code io.pekkoraft} and on {@code internal.common.util}. No
 * I/O and no threads.
 */
package io.pekkoraft.internal.raft.rules.membership;
