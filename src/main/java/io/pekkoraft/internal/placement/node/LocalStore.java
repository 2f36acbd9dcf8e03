package io.pekkoraft.internal.placement.node;

import io.pekkoraft.PeerId;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongBiFunction;

/**
 * Measures the event store of a node with a data directory.
 *
 * @param replicaBytes about how much of the disk the replica of a group takes; may block and throw
 * @param spareBytes the free bytes of the disk beyond its reserve; must not block
 * @param hasArchiveProblem whether an archive is set and does not advance; must not block
 */
public record LocalStore(
    ToLongBiFunction<String, PeerId> replicaBytes,
    LongSupplier spareBytes,
    BooleanSupplier hasArchiveProblem) {}
