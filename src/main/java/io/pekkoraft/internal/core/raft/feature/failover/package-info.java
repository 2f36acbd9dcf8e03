/**
 * Elects a leader sooner than the election timeout would, if the peers know that there is none: in
 * a new group, and after the process of the leader has stopped.
 */
package io.pekkoraft.internal.core.raft.feature.failover;
