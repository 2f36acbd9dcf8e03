package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Row;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SizeLimit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * The rows and ranges of rows that one transaction of a view (a read model in the event store) has
 * loaded from the store. Only one thread at a time may use an object of this class.
 *
 * <p>The rows are read at different times, so they may be inconsistent with each other. The store
 * validates the handler's reads when the transaction commits. If one of them is outdated, the store
 * rejects the commit, and the transaction is retried.
 */
final class LoadedRows {
  /**
   * The approximate limit on the bytes that a transaction loads. It is twice the size that a
   * handler may change for one envelope, so that a handler can read all the rows that it changes,
   * and other rows as well.
   */
  static final long MAX_BYTES = 2L * SizeLimit.VIEW_CHANGE.bytes();

  /**
   * The approximate heap overhead of one row in a query result, in addition to the row's own bytes.
   */
  private static final int MATCH_BYTES = 96;

  // The maximum numbers of keys and of scans in one request. The store limits the size of a
  // response, so it could rarely answer more of them at once.
  private static final int MAX_KEYS = 2048;
  private static final int MAX_SCANS = 512;

  private final RowSource source;
  private final InstanceRun run;
  private final Map<String, Row> rows = new HashMap<>();
  private final Map<Map.Entry<RowRange, Detail>, Range> ranges = new HashMap<>();
  private long bytes;

  /**
   * Thrown if the store has rejected a query because the query's index does not contain all rows
   * yet, or has failed.
   */
  static final class IndexIncomplete extends RuntimeException {
    private static final long serialVersionUID = 1L;

    IndexIncomplete(String message) {
      super(message, null, false, false);
    }
  }

  /** The pages of one query that have been loaded so far, starting with the first page. */
  static final class Range {
    final List<MatchedRow> matches = new ArrayList<>();

    /** The reads that the commit must validate, one for each loaded page. */
    final List<RangeRead> reads = new ArrayList<>();

    private final Detail detail;

    /** The part of the range that has not been loaded yet, or empty after the last page. */
    private Optional<RowRange> rest;

    private Range(RowRange range, Detail detail) {
      this.rest = Optional.of(range);
      this.detail = detail;
    }

    boolean isComplete() {
      return rest.isEmpty();
    }

    /**
     * Returns true if all stored rows of the range up to {@code position} are loaded. A position is
     * the byte string by which the query sorts a row.
     */
    boolean reaches(Bytes position) {
      return rest.isEmpty()
          || !reads.isEmpty() && rest.get().compare(position, rest.get().start().orElseThrow()) < 0;
    }
  }

  /**
   * The rows and ranges that the projection's handler has tried to read, but that were not loaded
   * yet.
   */
  static final class Misses {
    final Set<String> keys = new LinkedHashSet<>();

    /**
     * The ranges that need more rows, each with the total number of rows that should be loaded for
     * it.
     */
    final Map<Range, Integer> ranges = new LinkedHashMap<>();

    int size() {
      return keys.size() + ranges.size();
    }

    void add(Range range, int rows) {
      ranges.merge(range, rows, Math::max);
    }

    void addAll(Misses other) {
      keys.addAll(other.keys);
      other.ranges.forEach(this::add);
    }
  }

  LoadedRows(RowSource source) {
    this.source = source;
    this.run = source.run;
  }

  long bytes() {
    return bytes;
  }

  boolean has(String key) {
    return rows.containsKey(key);
  }

  Row get(String key) {
    return rows.get(key);
  }

  /** Returns the part of a query's result that has been loaded so far, which may have no rows. */
  Range rangeOf(RowRange range, Detail detail) {
    return ranges.computeIfAbsent(Map.entry(range, detail), it -> new Range(range, detail));
  }

  /**
   * Removes from {@code misses} the rows and ranges that are now loaded. Returns true if something
   * is still missing and the loaded rows do not exceed {@link #MAX_BYTES}.
   */
  boolean lacks(Misses misses) {
    misses.keys.removeIf(this::has);
    misses
        .ranges
        .entrySet()
        .removeIf(it -> it.getKey().isComplete() || it.getKey().matches.size() >= it.getValue());
    return misses.size() > 0 && bytes <= MAX_BYTES;
  }

  /**
   * Reads missing rows and ranges from the store, with at most one request for keys and one for
   * ranges. The responses may cover only the first part of {@code misses}.
   *
   * @return a stage with an action that adds the results to this object, so that the caller can
   *     choose the thread on which that happens
   */
  CompletionStage<Runnable> fetch(Misses misses) {
    return fetchRows(misses.keys.stream().limit(MAX_KEYS).toList())
        .thenCombine(
            fetchRanges(misses.ranges),
            (addRows, addRanges) ->
                () -> {
                  addRows.run();
                  addRanges.run();
                });
  }

  private CompletionStage<Runnable> fetchRows(List<String> keys) {
    if (keys.isEmpty()) {
      return CompletableFuture.completedStage(() -> {});
    }
    return source
        .read(new ReadRows(run.stored().name(), run.buildNumber(), keys))
        .thenApply(
            page -> () -> page.rows().forEach(it -> rows.putIfAbsent(it.key(), counted(it))));
  }

  private CompletionStage<Runnable> fetchRanges(Map<Range, Integer> wanted) {
    if (wanted.isEmpty()) {
      return CompletableFuture.completedStage(() -> {});
    }
    var first = wanted.keySet().stream().limit(MAX_SCANS).toList();
    var scans =
        first.stream()
            .map(it ->
                new Scan(it.rest.orElseThrow(), it.detail, wanted.get(it) - it.matches.size()))
            .toList();
    return source
        .read(new ScanRows(run.stored().name(), run.buildNumber(), scans))
        .handle((pages, failure) -> {
          if (ExceptionCauses.unwrapped(failure) instanceof SequenceConflict refusal) {
            throw new IndexIncomplete(refusal.getMessage());
          } else if (failure != null) {
            throw new CompletionException(ExceptionCauses.unwrapped(failure));
          }
          return () ->
              IntStream.range(0, pages.size()).forEach(at -> add(first.get(at), pages.get(at)));
        });
  }

  private void add(Range range, RowPage page) {
    var scanned = range.rest.orElseThrow();
    range.reads.add(RangeRead.of(scanned, page));
    range.rest = page.next().map(scanned::continuedAt);
    for (var at = 0; at < page.rows().size(); at++) {
      var row = counted(page.rows().get(at));
      bytes += page.positions().get(at).size() + MATCH_BYTES;
      range.matches.add(new MatchedRow(page.positions().get(at), row.key(), row.value()));
      if (range.detail == Detail.VALUES) {
        rows.putIfAbsent(row.key(), row);
      }
    }
  }

  private Row counted(Row row) {
    bytes += new RowChange(row.key(), row.value(), List.of()).bytes();
    return row;
  }
}
