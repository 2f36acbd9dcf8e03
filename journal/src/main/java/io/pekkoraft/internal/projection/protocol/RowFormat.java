package io.pekkoraft.internal.projection.protocol;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.PageSource;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Row;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;

/**
 * Encodes and decodes the most frequent messages with which nodes read and change the rows of a
 * view (a set of tables that a projection fills): scan requests, pages of rows, and the {@link
 * Transaction}s that change rows. For speed, these messages have a hand-written binary format
 * instead of CBOR, because a message can contain hundreds of rows.
 */
final class RowFormat {
  private RowFormat() {}

  static void writePage(RecordOutput out, RowPage page) {
    out.number(page.source().clearedIn())
        .number(page.source().largeChange())
        .optional(page.source().keyType(), RecordOutput::text)
        .number(page.count())
        .list(page.rows(), RowFormat::writeRow)
        .list(page.positions(), RecordOutput::bytes)
        .optional(page.next(), RecordOutput::bytes);
  }

  static RowPage readPage(RecordInput in) {
    return new RowPage(
        new PageSource(in.number(), in.number(), in.optional(RecordInput::text)),
        in.number(),
        in.list(it -> new Row(it.text(), it.number(), it.optional(RecordInput::payload))),
        in.list(RecordInput::bytes),
        in.optional(RecordInput::bytes));
  }

  private static void writeRow(RecordOutput out, Row row) {
    out.text(row.key()).number(row.revision()).optional(row.value(), RecordOutput::payload);
  }

  static void writeScans(RecordOutput out, ScanRows request) {
    out.text(request.name())
        .number(request.inBuild())
        .list(
            request.scans(),
            (it, scan) ->
                write(it, scan.range()).number(scan.detail().ordinal()).number(scan.limit()));
  }

  static ScanRows readScans(RecordInput in) {
    return new ScanRows(
        in.text(),
        in.number(),
        in.list(it -> new Scan(range(it), Detail.values()[it.integer()], it.integer())));
  }

  private static RecordOutput write(RecordOutput out, RowRange range) {
    return out.text(range.table())
        .optional(range.index(), RecordOutput::text)
        .bytes(range.from())
        .bytes(range.to())
        .flag(range.isDescending())
        .optional(range.start(), RecordOutput::bytes);
  }

  private static RowRange range(RecordInput in) {
    return new RowRange(
        in.text(),
        in.optional(RecordInput::text),
        in.bytes(),
        in.bytes(),
        in.flag(),
        in.optional(RecordInput::bytes));
  }

  private static void writeRangeRead(RecordOutput out, RangeRead read) {
    write(out, read.range())
        .optional(read.end(), RecordOutput::bytes)
        .number(read.count())
        .number(read.newest());
  }

  private static RangeRead readRangeRead(RecordInput in) {
    return new RangeRead(range(in), in.optional(RecordInput::bytes), in.number(), in.number());
  }

  static void writeTransaction(RecordOutput out, Transaction transaction) {
    var reservation = transaction.reservation();
    out.optional(transaction.instance(), RecordOutput::text)
        .list(transaction.indexes(), RecordOutput::text)
        .list(
            transaction.reads(),
            (it, read) -> it.text(read.key()).number(read.revision()).number(read.rowBytes()))
        .list(transaction.ranges(), RowFormat::writeRangeRead)
        .list(transaction.changes(), RowFormat::writeChange)
        .number(reservation.run())
        .number(reservation.waitingSince())
        .number(reservation.madeAt())
        .number(reservation.duration())
        .number(transaction.version())
        .list(transaction.tables(), RecordOutput::text);
  }

  static Transaction readTransaction(RecordInput in) {
    return new Transaction(
        in.optional(RecordInput::text),
        in.list(RecordInput::text),
        in.list(it -> new RowRead(it.text(), it.number(), it.integer())),
        in.list(RowFormat::readRangeRead),
        in.list(RowFormat::readChange),
        new Reservation(in.number(), in.number(), in.number(), in.number()),
        in.integer(),
        in.list(RecordInput::text));
  }

  private static void writeChange(RecordOutput out, RowChange change) {
    out.text(change.key())
        .optional(change.value(), RecordOutput::payload)
        .list(change.indexKeys(), RecordOutput::bytes);
  }

  private static RowChange readChange(RecordInput in) {
    return new RowChange(in.text(), in.optional(RecordInput::payload), in.list(RecordInput::bytes));
  }
}
