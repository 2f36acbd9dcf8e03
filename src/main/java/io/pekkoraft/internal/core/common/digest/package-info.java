/**
 * Computes a 64-bit digest of a state. Peers compare their digests to detect state divergence, as
 * CockroachDB's consistency checker does.
 *
 * <p>{@link io.pekkoraft.internal.core.common.digest.RoundTrip} checks that a state or a value is
 * the same after it has been serialized and deserialized.
 */
package io.pekkoraft.internal.core.common.digest;
