/**
 * Detects state divergence, which is caused, for example, by a state machine that is not
 * deterministic. All peers compute a digest (a hash) of their state after applying the same log
 * entry, and the leader compares the digests.
 */
package io.pekkoraft.internal.core.raft.feature.digest;
