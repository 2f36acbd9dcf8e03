/**
 * Elects a leader sooner than the election timeout would allow, in the cases where the peers know
 * that the group has no leader: when the group is new, and after the leader's process has stopped.
 */
package io.pekkoraft.internal.core.raft.feature.failover;
