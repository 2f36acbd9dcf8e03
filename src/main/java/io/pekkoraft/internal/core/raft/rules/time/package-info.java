/**
 * The elapsed time of a group, and the timers that its state machine has started. Both extend Raft.
 * This package depends only on the log.
 */
package io.pekkoraft.internal.core.raft.rules.time;
