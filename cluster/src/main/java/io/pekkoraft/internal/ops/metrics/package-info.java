/**
 * Micrometer meters for the cluster, entity types, Raft peers, nodes and the write-ahead log, and
 * their export to Prometheus. {@code RaftMeter} lists the library's own meters.
 *
 * <p>Micrometer is an optional dependency, and no other package uses it.
 */
@NullMarked
package io.pekkoraft.internal.ops.metrics;

import org.jspecify.annotations.NullMarked;
