/**
 * Computes a 64-bit digest of a state. Peers compare their digests to detect state divergence, as
 * CockroachDB's consistency checker does.
 *
 * <p>May depend on {@code internal.common.pekko}, Jackson and Pekko Serialization.
 */
package io.pekkoraft.internal.common.digest;
