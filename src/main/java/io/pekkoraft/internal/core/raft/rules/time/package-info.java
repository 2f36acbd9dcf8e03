/**
 * The elapsed time of a group (one Raft cluster), and the timers that the group's state machine has
 * started. The elapsed time is a monotonic clock that leaders record in log entries, so that all
 * peers use the same time. A timer applies a command once its deadline has passed. Both are
 * extensions that the Raft paper does not describe. Of the other rule packages, this package
 * depends only on {@code log}.
 */
package io.pekkoraft.internal.core.raft.rules.time;
