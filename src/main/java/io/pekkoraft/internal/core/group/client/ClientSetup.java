package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The group, the settings and the dependencies with which a client of a Raft group is created.
 *
 * @param peers returns the currently known peers of the group. The list may be empty, and more
 *     peers may become known later
 * @param nanoTime a monotonic clock, in nanoseconds
 * @param random adds jitter to the retries, so that clients do not retry at the same time
 */
public record ClientSetup(
    String group,
    Supplier<List<PeerId>> peers,
    PeerSettings settings,
    PeerTransport transport,
    LongSupplier nanoTime,
    RandomGenerator random) {}
