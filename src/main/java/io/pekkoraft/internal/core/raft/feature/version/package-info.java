/**
 * Lets a rolling deployment change the behavior of a state machine. The leader puts a new version
 * into effect with a log entry, once all members report that they have it.
 */
package io.pekkoraft.internal.core.raft.feature.version;
