/**
 * Lets a rolling deployment change the behavior of a state machine without making the peers
 * diverge. A state machine declares which versions of its behavior it implements. The leader puts a
 * new version into effect with a log entry once all members have reported that they implement it,
 * so every peer switches at the same index.
 */
package io.pekkoraft.internal.core.raft.feature.version;
