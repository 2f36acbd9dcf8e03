/**
 * Detects, contains and repairs states that differ, for example because a state machine is not
 * deterministic. {@code LeaderDigests} compares the peers with each other, and {@code ReplayCheck}
 * compares a peer with itself before a restart. {@code QuarantineGuard} keeps a wrong state from
 * being served, and {@code StateRepair} replaces all states with the one that an operator chooses.
 */
package io.pekkoraft.internal.core.raft.feature.digest;
