package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.Rebuild;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipSummary;
import io.pekkoraft.internal.projection.state.SliceOwnership;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.projection.state.ViewState.LargeChange;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes and decodes the values that are stored under the {@link ProjectionKeys} of a projection.
 * These encodings are part of the on-disk format.
 */
final class ProjectionRecords {
  private ProjectionRecords() {}

  static byte[] encode(Header header) {
    var out =
        write(
                new RecordOutput().number(header.buildNumber()).number(header.origin().ordinal()),
                header.pause())
            .number(header.clearedIn())
            .number(header.rebuild().buildNumber())
            .number(header.rebuild().phase().ordinal());
    var thaws = header.rebuild().thaws();
    return (thaws == 0 ? out : out.number(thaws)).toArray();
  }

  static Header header(byte[] value) {
    var in = new RecordInput(value);
    var header = new Header(in.number(), Origin.values()[in.integer()], pause(in));
    return in.hasMore()
        ? new Header(
            header.buildNumber(),
            header.origin(),
            header.pause(),
            in.number(),
            new Rebuild(
                in.number(), Rebuild.Phase.values()[in.integer()], in.hasMore() ? in.integer() : 0))
        : header;
  }

  static byte[] encode(Instance instance) {
    var out =
        write(new RecordOutput().text(instance.key()), instance.pause())
            .list(instance.sources(), ProjectionRecords::write)
            .list(instance.ownership().shares(), ProjectionRecords::write)
            .number(instance.ownership().changedAt())
            .number(instance.ownership().askedAt());
    return (instance.isGivenUp() ? out.flag(true) : out).toArray();
  }

  static Instance instance(byte[] value) {
    var in = new RecordInput(value);
    var instance = new Instance(in.text(), pause(in), in.list(ProjectionRecords::feed));
    return in.hasMore()
        ? instance.withOwnership(ownership(in)).withGivenUp(in.hasMore() && in.flag())
        : instance;
  }

  static byte[] encode(StoredOffset offset) {
    return new RecordOutput()
        .text(offset.key())
        .flag(offset.isOfPartition())
        .number(offset.revision())
        .number(offset.run())
        .optional(offset.value(), RecordOutput::payload)
        .toArray();
  }

  static StoredOffset offset(byte[] value) {
    var in = new RecordInput(value);
    return new StoredOffset(
        in.text(), in.flag(), in.number(), in.number(), in.optional(RecordInput::payload));
  }

  static byte[] encode(SkipRecord skip) {
    return new RecordOutput()
        .text(skip.instance())
        .text(skip.offset())
        .number(skip.reason().ordinal())
        .text(skip.cause())
        .number(skip.at())
        .optional(skip.event(), (out, it) -> out.text(it.persistenceId()).number(it.number()))
        .toArray();
  }

  static SkipRecord skip(byte[] value) {
    var in = new RecordInput(value);
    var skip =
        new SkipRecord(
            in.text(), in.text(), SkipRecord.Reason.values()[in.integer()], in.text(), in.number());
    return in.hasMore()
        ? skip.withEvent(in.optional(it -> new SkipRecord.Event(it.text(), it.number())))
        : skip;
  }

  static byte[] encode(SkipSummary skips) {
    return new RecordOutput()
        .number(skips.count())
        .number(skips.listed())
        .number(skips.listedBytes())
        .flag(skips.isMoved())
        .list(skips.orders().entrySet(), (out, it) -> out.text(it.getKey()).text(it.getValue()))
        .toArray();
  }

  static SkipSummary skips(byte[] value) {
    var in = new RecordInput(value);
    return new SkipSummary(in.number(), in.integer(), in.integer(), in.flag(), orders(in));
  }

  private static Map<String, String> orders(RecordInput in) {
    var orders = new TreeMap<String, String>();
    in.list(it -> Map.entry(it.text(), it.text()))
        .forEach(order -> orders.put(order.getKey(), order.getValue()));
    return orders;
  }

  static byte[] encodeFeeds(List<Feed> feeds) {
    return new RecordOutput().list(feeds, ProjectionRecords::write).toArray();
  }

  static List<Feed> feeds(byte[] value) {
    return new RecordInput(value).list(ProjectionRecords::feed);
  }

  /**
   * Encodes the record of a projection's missed events, but omits its {@link
   * ProjectionGap#rejections}. A rejection names a projection instance that could not start because
   * events of its source had been deleted. The rejections are stored under a separate key: see
   * {@link #encodeRejections}.
   */
  static byte[] encode(ProjectionGap gap) {
    return new RecordOutput()
        .number(gap.acceptedTo())
        .flag(gap.isMissed())
        .number(gap.consentTo())
        .list(gap.starts(), (out, it) -> write(out, new Share(it.source(), it.offset())))
        .toArray();
  }

  static ProjectionGap gap(byte[] value) {
    var in = new RecordInput(value);
    return new ProjectionGap(
        in.number(),
        in.flag(),
        in.hasMore() ? in.number() : 0,
        in.hasMore() ? in.list(it -> new ProjectionGap.Start(feed(it), it.number())) : List.of(),
        List.of());
  }

  static byte[] encodeRejections(List<ProjectionGap.Rejection> rejections) {
    return new RecordOutput()
        .list(rejections, (out, it) -> write(out.text(it.instance()), it.feed()))
        .toArray();
  }

  static List<ProjectionGap.Rejection> rejections(byte[] value) {
    return new RecordInput(value).list(it -> new ProjectionGap.Rejection(it.text(), feed(it)));
  }

  static byte[] encode(ViewState view) {
    var out =
        new RecordOutput()
            .list(view.tables(), ProjectionRecords::write)
            .list(view.indexes().declared(), RecordOutput::text)
            .list(view.indexes().complete(), RecordOutput::text)
            .optional(view.indexes().backfillFrom(), RecordOutput::bytes)
            .number(view.indexes().changedAt())
            .optional(view.reservation(), ProjectionRecords::write)
            .number(view.lastWriter())
            .number(view.newest().version())
            .text(view.newest().shape())
            .number(view.largeChange().number())
            .number(view.largeChange().pieces());
    var failedRows = view.indexes().failedRows();
    if (!failedRows.isEmpty()) {
      out.list(failedRows.entrySet(), (to, it) -> to.text(it.getKey()).number(it.getValue()));
    }
    return out.toArray();
  }

  static ViewState view(byte[] value) {
    var in = new RecordInput(value);
    var view =
        new ViewState(
            in.list(it -> new Table(it.text(), it.text(), it.flag(), it.number(), it.number())),
            new Indexes(
                in.list(RecordInput::text),
                in.list(RecordInput::text),
                in.optional(RecordInput::bytes),
                in.number()),
            in.optional(it -> new Reservation(it.number(), it.number(), it.number(), it.number())),
            in.number(),
            new Release(in.integer(), in.text()),
            new LargeChange(in.number(), in.integer()));
    if (!in.hasMore()) {
      return view;
    }
    var failedRows = new TreeMap<String, Long>();
    in.list(it -> Map.entry(it.text(), it.number()))
        .forEach(index -> failedRows.put(index.getKey(), index.getValue()));
    return view.withIndexes(view.indexes().plusFailedRows(failedRows));
  }

  private static void write(RecordOutput out, Table it) {
    out.text(it.name())
        .text(it.keyType())
        .flag(it.lacksEvents())
        .number(it.rows())
        .number(it.bytes());
  }

  private static RecordOutput write(RecordOutput out, Pause pause) {
    return out.flag(pause.isPaused()).number(pause.at());
  }

  private static void write(RecordOutput out, Feed feed) {
    out.text(feed.kind().name()).text(feed.name()).number(feed.minSlice()).number(feed.maxSlice());
  }

  private static void write(RecordOutput out, Reservation it) {
    out.number(it.run()).number(it.waitingSince()).number(it.madeAt()).number(it.duration());
  }

  private static void write(RecordOutput out, Share share) {
    write(out, share.feed());
    out.number(share.after());
  }

  private static SliceOwnership ownership(RecordInput in) {
    return new SliceOwnership(
        in.list(it -> new Share(feed(it), it.number())), in.number(), in.number());
  }

  private static Pause pause(RecordInput in) {
    return new Pause(in.flag(), in.number());
  }

  private static Feed feed(RecordInput in) {
    return new Feed(Feed.Kind.valueOf(in.text()), in.text(), in.integer(), in.integer());
  }
}
