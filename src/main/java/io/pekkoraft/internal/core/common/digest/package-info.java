/**
 * Computes a 64-bit digest of a state. Peers compare their digests to detect state divergence, as
 * CockroachDB's consistency checker does.
 */
package io.pekkoraft.internal.core.common.digest;
