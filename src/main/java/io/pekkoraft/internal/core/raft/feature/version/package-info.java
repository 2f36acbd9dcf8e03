/**
 * Lets a rolling deployment change the behavior of a state machine without making the peers
 * diverge. A state machine declares which versions of its behavior it implements. The leader puts a
 * new version into effect with a log entry, so every peer switches at the same index. It normally
 * waits until all members have reported that they implement that version.
 */
package io.pekkoraft.internal.core.raft.feature.version;
