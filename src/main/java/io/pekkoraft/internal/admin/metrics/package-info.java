/**
 * Micrometer meters for the cluster, entity types, peers, nodes and the journal, and their export
 * to Prometheus. {@code RaftMeter} lists every meter.
 *
 * <p>Micrometer is an optional dependency, which no other package uses.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, and on {@code io.pekkoraft.journal},
 * {@code io.pekkoraft.internal.admin.status}, {@code internal.group}, {@code
 * internal.raft.persistence}, {@code internal.transport} and {@code internal.common.util}.
 */
@NullMarked
package io.pekkoraft.internal.admin.metrics;

import org.jspecify.annotations.NullMarked;
