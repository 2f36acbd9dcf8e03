package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.FeedSubscription;
import io.pekkoraft.internal.store.FeedSubscription.Update;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.RequestFormat.Format;

/**
 * The wire formats of the two main requests that queries send between nodes, {@code Fetch} and
 * {@code Watch}, and of their results. A fetch reads a page of a feed, which is the sequence of
 * entries that a query reads, such as all events with one tag. A watch is a long poll for new
 * writes. The formats are written by hand instead of with CBOR for speed, because each event that a
 * live query receives can cause such a request.
 */
final class FeedFormat {
  static final Format<Fetch> FETCH = new Format<>(FeedFormat::writeFetch, FeedFormat::readFetch);
  static final Format<FeedPage> PAGE = new Format<>(FeedFormat::writePage, FeedFormat::readPage);
  static final Format<Watch> WATCH = new Format<>(FeedFormat::writeWatch, FeedFormat::readWatch);
  static final Format<GroupProgress> PROGRESS =
      new Format<>(FeedFormat::writeProgress, FeedFormat::readProgress);

  private FeedFormat() {}

  private static void writeFetch(RecordOutput out, Fetch fetch) {
    out.number(fetch.slice())
        .text(fetch.feed().kind().name())
        .text(fetch.feed().name())
        .number(fetch.feed().minSlice())
        .number(fetch.feed().maxSlice())
        .number(fetch.numbers().from())
        .number(fetch.numbers().to())
        .number(fetch.seen())
        .number(fetch.after())
        .number(fetch.to())
        .number(fetch.maxBytes())
        .flag(fetch.isForProjection())
        .number(fetch.removedTo());
  }

  private static Fetch readFetch(RecordInput in) {
    return new Fetch(
        in.integer(),
        new Feed(Feed.Kind.valueOf(in.text()), in.text(), in.integer(), in.integer()),
        new SequenceRange(in.number(), in.number()),
        in.number(),
        in.number(),
        in.number(),
        in.integer(),
        in.flag(),
        in.number());
  }

  private static void writeWatch(RecordOutput out, Watch watch) {
    out.number(watch.slice())
        .number(watch.after())
        .number(watch.atLeast())
        .flag(watch.waits())
        .list(watch.subscriptions(), FeedFormat::writeSubscription)
        .flag(watch.isSelective());
  }

  private static Watch readWatch(RecordInput in) {
    return new Watch(
        in.integer(),
        in.number(),
        in.number(),
        in.flag(),
        in.list(FeedFormat::readSubscription),
        in.flag());
  }

  private static void writeSubscription(RecordOutput out, FeedSubscription subscription) {
    writeTopic(out, subscription.topic());
    out.number(subscription.minSlice())
        .number(subscription.maxSlice())
        .optional(subscription.fetch(), FeedFormat::writeFetch);
  }

  private static FeedSubscription readSubscription(RecordInput in) {
    return new FeedSubscription(
        readTopic(in), in.integer(), in.integer(), in.optional(FeedFormat::readFetch));
  }

  private static void writeProgress(RecordOutput out, GroupProgress progress) {
    out.number(progress.watermark())
        .number(progress.lastOffset())
        .number(progress.lastBatch())
        .number(progress.boundary())
        .optional(progress.topics(), (list, topics) -> list.list(topics, FeedFormat::writeTopic))
        .list(progress.updates(), FeedFormat::writeUpdate);
  }

  private static GroupProgress readProgress(RecordInput in) {
    return new GroupProgress(
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.optional(list -> list.list(FeedFormat::readTopic)),
        in.list(FeedFormat::readUpdate));
  }

  private static void writeUpdate(RecordOutput out, Update update) {
    out.flag(update.hasChanged()).optional(update.page(), FeedFormat::writePage);
  }

  private static Update readUpdate(RecordInput in) {
    return new Update(in.flag(), in.optional(FeedFormat::readPage));
  }

  /**
   * Writes the hash of a feed's topic (see {@code FeedTopic}) as an unsigned number, because a
   * negative number would need ten bytes.
   */
  private static void writeTopic(RecordOutput out, int hash) {
    out.number(Integer.toUnsignedLong(hash));
  }

  private static int readTopic(RecordInput in) {
    return (int) in.number();
  }

  private static void writePage(RecordOutput out, FeedPage page) {
    out.list(page.entries(), FeedFormat::writeEntry)
        .number(page.readTo())
        .number(page.end())
        .number(page.nextBytes())
        .flag(page.hasGap());
  }

  private static FeedPage readPage(RecordInput in) {
    return new FeedPage(
        in.list(FeedFormat::readEntry), in.number(), in.number(), in.integer(), in.flag());
  }

  private static void writeEntry(RecordOutput out, Entry entry) {
    out.number(entry.offset())
        .text(entry.persistenceId())
        .number(entry.number())
        .number(entry.timestamp())
        .optional(entry.payload(), RecordOutput::payload)
        .text(entry.adapterManifest())
        .optional(entry.metadata(), RecordOutput::payload);
  }

  private static Entry readEntry(RecordInput in) {
    return new Entry(
        in.number(),
        in.text(),
        in.number(),
        in.number(),
        in.optional(FeedFormat::readPayload),
        in.text(),
        in.optional(FeedFormat::readPayload));
  }

  /**
   * Reads a payload and copies its bytes, so that a single entry does not keep the array of its
   * whole page in memory.
   */
  private static Payload readPayload(RecordInput in) {
    var shared = in.payload();

    return new Payload(
        shared.serializerId(), shared.manifest(), Bytes.wrap(shared.bytes().toArray()));
  }
}
