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
 * The stored rows and ranges that one transaction has loaded. For one thread at a time.
 *
 * <p>They are read at different instants, so they may contradict each other. The commit then fails
 * its validation, and the transaction begins again.
 */
final class LoadedRows {
  /** Twice what a handler can change, so that it can read all of that. */
  static final long MAX_BYTES = 2L * SizeLimit.VIEW_CHANGE.bytes();

  /** What the objects for a row of a query take, apart from its bytes. */
  private static final int MATCH_BYTES = 96;

  // Of one request. A reply rarely has room for more.
  private static final int MAX_KEYS = 2048;
  private static final int MAX_SCANS = 512;

  private final RowSource source;
  private final InstanceRun run;
  private final Map<String, Row> rows = new HashMap<>();
  private final Map<Map.Entry<RowRange, Detail>, Range> ranges = new HashMap<>();
  private long bytes;

  /** The store has refused a query, because its index does not have all rows yet. */
  static final class IndexIncomplete extends RuntimeException {
    private static final long serialVersionUID = 1L;

    IndexIncomplete(String message) {
      super(message, null, false, false);
    }
  }

  /** The first pages of a query. */
  static final class Range {
    final List<MatchedRow> matches = new ArrayList<>();

    /** What a commit must validate, one for each page. */
    final List<RangeRead> reads = new ArrayList<>();

    private final Detail detail;

    /** Empty after the last page. */
    private Optional<RowRange> rest;

    private Range(RowRange range, Detail detail) {
      this.rest = Optional.of(range);
      this.detail = detail;
    }

    boolean isComplete() {
      return rest.isEmpty();
    }

    /** Whether all stored rows up to a position are loaded. */
    boolean reaches(Bytes position) {
      return rest.isEmpty()
          || !reads.isEmpty() && rest.get().compare(position, rest.get().start().orElseThrow()) < 0;
    }
  }

  /** What calls of a handler have needed in vain. */
  static final class Misses {
    final Set<String> keys = new LinkedHashSet<>();

    /** With the number of rows that each should have. */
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

  /** As much of a query as is loaded, which may be nothing. */
  Range rangeOf(RowRange range, Detail detail) {
    return ranges.computeIfAbsent(Map.entry(range, detail), it -> new Range(range, detail));
  }

  /** Removes what is loaded, and returns whether anything is left that there is room for. */
  boolean lacks(Misses misses) {
    misses.keys.removeIf(this::has);
    misses
        .ranges
        .entrySet()
        .removeIf(it -> it.getKey().isComplete() || it.getKey().matches.size() >= it.getValue());
    return misses.size() > 0 && bytes <= MAX_BYTES;
  }

  /**
   * Reads the first of these, as many as fit one reply for keys and one for ranges.
   *
   * @return what adds them to this object, on a thread of the caller's choice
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
            .map(
                it ->
                    new Scan(it.rest.orElseThrow(), it.detail, wanted.get(it) - it.matches.size()))
            .toList();
    return source
        .read(new ScanRows(run.stored().name(), run.buildNumber(), scans))
        .handle(
            (pages, failure) -> {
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
