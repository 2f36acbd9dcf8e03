/**
 * Helps to detect replicas whose states differ or could come to differ.
 *
 * <p>{@code StateDigest} computes a 64-bit digest of a state, such as that of a state machine.
 * Peers compare their digests to detect state divergence, as CockroachDB's consistency checker
 * does. {@link io.pekkoraft.internal.core.common.digest.RoundTrip} checks that a state or another
 * value is unchanged after it has been serialized and deserialized.
 */
package io.pekkoraft.internal.core.common.digest;
