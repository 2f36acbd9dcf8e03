/**
 * Delivers the values that a state machine publishes to its subscribers. Every peer keeps recent
 * values in a buffer, and answers polls from that buffer.
 */
package io.pekkoraft.internal.core.raft.feature.notification;
