package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Optional;

/**
 * A group's reply to a reader that asks whether there are new events ({@link EventRequest.Watch}).
 * A query merges the events of all groups by offset, so it must also know which offsets can no
 * longer appear. For example, with a last offset of 80 and a watermark of 100, the reader fetches
 * this group's events up to 80, and may then deliver those of other groups up to 100.
 *
 * @param watermark the group will commit no further write at or below this offset
 * @param lastOffset the offset of the last committed write; at most the watermark
 * @param lastBatch a replica that has applied the batch with this number has all committed writes
 * @param boundary where a finite query can end without delivering only some events of an atomic
 *     write: at or soon after the offset that the reader has waited for. Valid once the watermark
 *     has reached that offset
 * @param topics hashes of the tags, entity types and ids that were written after the reader's
 *     offset, so that only their queries fetch. Absent if the writer does not remember them: then
 *     all queries fetch. Also absent after a selective watch
 * @param updates one for each of the watch's subscriptions, in their order; or none, and then the
 *     topics apply to the subscribed feeds too
 */
public record GroupProgress(
    long watermark,
    long lastOffset,
    long lastBatch,
    long boundary,
    Optional<List<Integer>> topics,
    List<FeedSubscription.Update> updates) {
  public GroupProgress with(List<FeedSubscription.Update> newUpdates) {
    return new GroupProgress(watermark, lastOffset, lastBatch, boundary, topics, newUpdates);
  }
}
