/**
 * Delivers to subscribers the values that a state machine publishes while it applies commands.
 * Every peer keeps the recently published values in a buffer, and answers the subscribers' polls
 * from that buffer.
 */
package io.pekkoraft.internal.core.raft.feature.notification;
