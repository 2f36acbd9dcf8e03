package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import java.time.Duration;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The settings and services that all writers of a node share. A writer is the actor that executes
 * the requests to one event group while this node leads that group (see {@link WriterActor}). An
 * event group is a Raft group that stores a share of the event store's entities. The writer
 * replicates its changes in <em>batches</em> of puts and deletes, each of which is one Raft
 * command.
 *
 * @param groups the number of event groups, among which the node's caches and threads are divided
 * @param headCacheBytes the total memory for the cached head records (the sequence numbers of
 *     entities) of all writers
 * @param maxBatchBytes the maximum size of the puts and deletes in one batch. It is normally the
 *     setting {@code max-command-size} plus 63 KiB, so that a batch can hold a value of the maximum
 *     size together with its keys
 * @param doubtTimeout how long a writer keeps trying to learn the outcome of the batches that were
 *     in flight when it had to stop writing, for example because this node lost the leadership
 * @param activeFormat returns the cluster's active format version, which determines the formats in
 *     which data may be written
 * @param evictions returns the {@link Eviction}s (decisions that a node must leave the Pekko
 *     Cluster) that this node knows of. A writer compares the returned lists by reference to detect
 *     a change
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
