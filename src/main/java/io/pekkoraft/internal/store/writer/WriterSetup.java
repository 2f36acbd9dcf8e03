package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import java.time.Duration;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * What the writers of a node share.
 *
 * @param groups among how many groups the caches and threads of the node are divided
 * @param headCacheBytes the memory for the cached heads of all writers
 * @param maxBatchBytes the maximum size of the mutations of a batch, at least 63 KiB
 * @param doubtTimeout how long a writer tries to learn the outcome of a batch that has failed
 * @param activeFormat returns the cluster's active format version
 * @param evictions returns those that this node knows; the same list until they change
 */
record WriterSetup(
    HybridClock clock,
    int groups,
    int cores,
    QueueBudget budget,
    long headCacheBytes,
    int maxBatchBytes,
    Duration doubtTimeout,
    IntSupplier activeFormat,
    Supplier<List<Eviction>> evictions,
    ProjectionDecider projections,
    SweepSetup sweeps) {}
