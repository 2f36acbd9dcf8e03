package io.pekkoraft.internal.eventstore;

import java.util.List;
import java.util.Optional;

/**
 * How far a group is in the order.
 *
 * @param watermark all writes that the group will ever have up to this offset are committed
 * @param lastOffset of the last committed write; at most the watermark
 * @param lastBatch no committed write is in a later batch
 * @param boundary an offset between two writes, at or soon after the requested watermark, if that
 *     is reached
 * @param topics of the writes after the requested offset; empty if the writer does not know them
 */
public record GroupProgress(
    long watermark,
    long lastOffset,
    long lastBatch,
    long boundary,
    Optional<List<Integer>> topics) {}
