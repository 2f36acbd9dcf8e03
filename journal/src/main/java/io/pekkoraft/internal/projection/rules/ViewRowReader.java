package io.pekkoraft.internal.projection.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.PageSource;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Row;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Blob;
import io.pekkoraft.internal.store.schema.MissingData;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a view (a set of tables that a projection fills) from the data of an event
 * group (a Raft group of the event store), by key or by scanning a range of a table or a secondary
 * index. One object serves one request, because it counts the bytes that it has read in order to
 * limit the size of the response.
 */
final class ViewRowReader {
  /**
   * The size limit for all pages of one response, in bytes. Reading stops after the row that
   * reaches this limit.
   */
  private static final int PAGE_BYTES = 128 << 10;

  /**
   * The number of bytes that is counted for each page of a scan in addition to its rows. It
   * accounts for the size of an empty page in the response, and for the work of the scan.
   */
  private static final int EMPTY_PAGE_BYTES = 128;

  /** A position that sorts after all row keys, because UTF-8 text never contains the byte 0xFF. */
  private static final Bytes END = Bytes.wrap(new byte[] {-1});

  private final ProjectionKeys keys;
  private final ReadHandle store;

  /** The total size of all pages that have been read for the request so far. */
  private int bytes;

  /**
   * A row as it is stored under its key.
   *
   * @param revision a number that increases whenever the row's value is set
   * @param indexKeys the keys of the row in the secondary indexes. They are stored with the row so
   *     that its index entries can be removed when the row changes
   * @param version the version that the application declared for the view (see {@code
   *     View.withVersion}) when it wrote the row
   */
  record Stored(long revision, Payload value, List<Bytes> indexKeys, int version) {
    static Stored decode(byte[] value) {
      var in = new RecordInput(value);
      return new Stored(in.number(), in.payload(), in.list(RecordInput::bytes), in.integer());
    }

    /**
     * Returns a placeholder for a row of which only the revision is needed. It has an empty value
     * and no index keys.
     */
    static Stored at(long revision) {
      return new Stored(revision, new Payload(0, "", Bytes.EMPTY), List.of(), 0);
    }

    /**
     * Returns a copy of this row without the bytes of its value. The copy shares no array with this
     * row, so it does not keep the value in memory.
     */
    Stored withoutValue() {
      return new Stored(
          revision,
          Blob.withoutBytes(value),
          indexKeys.stream().map(key -> Bytes.wrap(key.toArray())).toList(),
          version);
    }

    byte[] encode() {
      return new RecordOutput()
          .number(revision)
          .payload(value)
          .list(indexKeys, RecordOutput::bytes)
          .number(version)
          .toArray();
    }
  }

  ViewRowReader(ProjectionKeys keys, ReadHandle store) {
    this.keys = keys;
    this.store = store;
  }

  /**
   * Returns the encoded row with the given key, or empty if there is no such row. Rows are looked
   * up one at a time, because the RocksDB implementation of {@link ReadHandle#multiGet} looks up
   * each absent key twice.
   */
  Optional<byte[]> lookUp(String key) {
    return store.get(keys.row(key));
  }

  /**
   * Returns the position of the first row at or after {@code position} whose key is not excluded,
   * or {@link #END} if there is no such row. The position of a row is its key in UTF-8.
   */
  Bytes firstFrom(Bytes position, Predicate<String> isExcluded) {
    var first = new ArrayList<Bytes>();
    store.scan(
        keys.at(position, false),
        keys.at(END, false),
        (key, value) -> {
          var found = keys.positionOf(key);
          return isExcluded.test(new String(found, UTF_8)) || !first.add(Bytes.wrap(found));
        });
    return first.stream().findFirst().orElse(END);
  }

  RowPage read(List<String> rowKeys, PageSource source) {
    var rows = new ArrayList<Row>();
    for (var rest = rowKeys.iterator(); rest.hasNext() && bytes < PAGE_BYTES; ) {
      var key = rest.next();
      var row = lookUp(key).map(Stored::decode);
      rows.add(counted(new Row(key, row.map(Stored::revision).orElse(0L), row.map(Stored::value))));
    }
    return new RowPage(source, rows.size(), rows, List.of(), Optional.empty());
  }

  /**
   * Reads one page for each scan, in order, until the size limit of the response is reached. The
   * result may therefore have fewer pages than there are scans.
   *
   * @param sourceOf returns the metadata of a page, given the name of its table
   */
  List<RowPage> scan(List<Scan> scans, Function<String, PageSource> sourceOf) {
    var pages = new ArrayList<RowPage>();
    for (var rest = scans.iterator(); rest.hasNext() && bytes < PAGE_BYTES; ) {
      var page = new Page(rest.next());
      var range = page.scan.range();
      visit(range, page::add);
      bytes += EMPTY_PAGE_BYTES;
      pages.add(
          new RowPage(
              sourceOf.apply(range.table()), page.count, page.rows, page.positions, page.next));
    }
    return pages;
  }

  private final class Page {
    final Scan scan;
    final List<Row> rows = new ArrayList<>();
    final List<Bytes> positions = new ArrayList<>();
    long count;
    Optional<Bytes> next = Optional.empty();

    Page(Scan scan) {
      this.scan = scan;
    }

    boolean add(Match match) {
      if (count >= scan.limit() || bytes >= PAGE_BYTES) {
        next = Optional.of(match.position);
        return false;
      }
      count++;
      if (scan.detail() != Detail.COUNT) {
        var value = Optional.of(match.row().value()).filter(it -> scan.detail() == Detail.VALUES);
        rows.add(counted(new Row(match.key(), match.row().revision(), value)));
        positions.add(match.position);
        bytes += match.position.size();
      }
      return true;
    }
  }

  private Row counted(Row row) {
    bytes += new RowChange(row.key(), row.value(), List.of()).bytes();
    return row;
  }

  /**
   * Repeats a range read that the projection's handler has made. The handler's changes may be
   * committed only if the rows that it has read are unchanged. Each row that is found is passed to
   * {@code onRow}.
   *
   * @return a value that is equal to {@code read} if the rows in the range have not changed
   */
  RangeRead readAgain(RangeRead read, Consumer<Stored> onRow) {
    var revisions = new LongSummaryStatistics();
    visit(
        read.range(),
        match -> {
          if (read.end()
              .filter(end -> read.range().compare(match.position, end) >= 0)
              .isPresent()) {
            return false;
          }
          revisions.accept(match.row().revision());
          onRow.accept(match.row());
          return revisions.getCount() <= read.count();
        });
    var newest = Math.max(0, revisions.getMax());
    return new RangeRead(read.range(), read.end(), revisions.getCount(), newest);
  }

  List<RowChange> sample(String table, boolean isFromEnd) {
    var sample = new ArrayList<RowChange>();
    visit(
        RowRange.of(table, isFromEnd),
        match -> {
          var row =
              new RowChange(match.key(), Optional.of(match.row().value()), match.row().indexKeys());
          sample.add(row);
          bytes += row.bytes();
          return bytes < PAGE_BYTES;
        });
    return sample;
  }

  /**
   * Visits each row of a range once, in the direction of the range, until the visitor returns
   * false.
   */
  private void visit(RowRange range, Predicate<Match> visitor) {
    var isInIndex = range.index().isPresent();
    var mayRepeatRows = RowKeys.hasSeveralValues(range.index());
    var from = keys.at(range.lower(), isInIndex);
    var to = keys.at(range.upper(), isInIndex);
    if (Arrays.compareUnsigned(from, to) < 0) {
      store.scanChanging(
          from,
          to,
          range.isDescending(),
          (key, value) -> {
            var match = new Match(Bytes.wrap(keys.positionOf(key)), value, isInIndex);
            return mayRepeatRows
                    && !range.isFirstEntry(match.position, match.key(), match.row().indexKeys())
                || visitor.test(match);
          });
    }
  }

  /**
   * A row that a scan has found. Its key and its value are decoded only on demand, because counting
   * rows usually needs neither.
   */
  private final class Match {
    final Bytes position;
    private final byte[] value;
    private final boolean isInIndex;
    private @Nullable Stored row;

    Match(Bytes position, byte[] value, boolean isInIndex) {
      this.position = position;
      this.value = value;
      this.isInIndex = isInIndex;
    }

    String key() {
      return new String(isInIndex ? value : position.array(), UTF_8);
    }

    Stored row() {
      if (row == null) {
        row = Stored.decode(isInIndex ? lookUp(key()).orElseThrow(this::missing) : value);
      }
      return row;
    }

    private RuntimeException missing() {
      return MissingData.of("A row of view " + ProjectionKeys.nameOf(keys.prefix));
    }
  }
}
