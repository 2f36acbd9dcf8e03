package io.pekkoraft.internal.core.raft.rules.apply;

/**
 * Marks a state machine of the library whose handlers always return quickly. A peer calls such a
 * state machine on its own thread, which saves two thread switches for each batch.
 */
public interface NonBlockingStateMachine {}
