/**
 * Micrometer meters for the cluster, entity types, peers, nodes and the journal, and their export
 * to Prometheus. {@code RaftMeter} lists every meter.
 *
 * <p>Micrometer is an optional dependency, which no other package uses.
 */
@NullMarked
package io.pekkoraft.internal.ops.metrics;

import org.jspecify.annotations.NullMarked;
