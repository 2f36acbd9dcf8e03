/**
 * Detects a state machine that is not deterministic. All peers compute a digest of their state
 * after the same entry, and the leader compares the digests.
 */
package io.pekkoraft.internal.core.raft.feature.digest;
