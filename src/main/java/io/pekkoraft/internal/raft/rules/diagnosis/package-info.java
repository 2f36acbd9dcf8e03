/**
 * Finds the reasons why a peer makes no progress, from the facts that the peer knows about itself.
 * The Raft paper has no counterpart to this package.
 *
 * <p>May depend on {@code internal.raft.rules.apply} and the value types in {@code io.pekkoraft}.
 * No I/O and no threads.
 */
package io.pekkoraft.internal.raft.rules.diagnosis;
