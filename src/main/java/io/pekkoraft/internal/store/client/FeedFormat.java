package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;

/** A page of a feed between nodes. */
final class FeedFormat {
  private FeedFormat() {}

  static void writePage(RecordOutput out, FeedPage page) {
    out.list(page.entries(), FeedFormat::writeEntry)
        .number(page.readTo())
        .number(page.end())
        .number(page.nextBytes())
        .flag(page.hasGap());
  }

  static FeedPage readPage(RecordInput in) {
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

  /** Copies the bytes, so that one entry does not keep its whole page in memory. */
  private static Payload readPayload(RecordInput in) {
    var shared = in.payload();

    return new Payload(
        shared.serializerId(), shared.manifest(), Bytes.wrap(shared.bytes().toArray()));
  }
}
