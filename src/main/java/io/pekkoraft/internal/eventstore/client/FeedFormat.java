package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;

/** A page of a feed between nodes. */
final class FeedFormat {
  private FeedFormat() {}

  static void writePage(RecordOutput out, FeedPage page) {
    write(out.list(page.entries(), FeedFormat::writeEntry), page.readTo()).number(page.end());
  }

  static FeedPage readPage(RecordInput in) {
    return new FeedPage(in.list(FeedFormat::readEntry), position(in), in.number());
  }

  private static void writeEntry(RecordOutput out, Entry entry) {
    write(out, entry.position())
        .text(entry.persistenceId())
        .number(entry.number())
        .number(entry.timestamp())
        .optional(entry.payload(), RecordOutput::payload)
        .text(entry.adapterManifest())
        .optional(entry.metadata(), RecordOutput::payload);
  }

  private static Entry readEntry(RecordInput in) {
    return new Entry(
        position(in),
        in.text(),
        in.number(),
        in.number(),
        in.optional(RecordInput::payload),
        in.text(),
        in.optional(RecordInput::payload));
  }

  private static RecordOutput write(RecordOutput out, FeedPosition position) {
    return out.number(position.offset()).number(position.timeline());
  }

  private static FeedPosition position(RecordInput in) {
    return new FeedPosition(in.number(), in.integer());
  }
}
