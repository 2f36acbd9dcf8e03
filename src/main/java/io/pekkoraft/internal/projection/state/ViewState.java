package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The numbers of a view, which change in one commit with its rows.
 *
 * @param tables all that a release has declared in this generation, sorted by their names
 * @param lastWriter the run that has changed rows last; 0 for an operator
 * @param newest the release with the highest version that has started since the last rollback
 */
public record ViewState(
    List<Table> tables,
    Indexes indexes,
    Optional<Reservation> reservation,
    long lastWriter,
    Release newest,
    LargeChange largeChange) {
  public static final ViewState EMPTY =
      new ViewState(
          List.of(),
          new Indexes(List.of(), List.of(), Optional.empty(), 0),
          Optional.empty(),
          0,
          Release.NONE,
          new LargeChange(0, 0));

  /**
   * @param keyType such as {@code text+number}
   * @param lacksEvents whether a release without the table has processed events
   * @param bytes of its rows and index entries, with their keys and before compression
   */
  public record Table(String name, String keyType, boolean lacksEvents, long rows, long bytes) {
    public Table(String name, String keyType) {
      this(name, keyType, false, 0, 0);
    }

    public Table plus(long moreRows, long moreBytes) {
      return new Table(name, keyType, lacksEvents, rows + moreRows, bytes + moreBytes);
    }
  }

  /**
   * The latest commit that did not fit one Raft command.
   *
   * @param number no other such commit has it; 0 if there was none
   * @param pieces how many it was staged in; 0 once all of them are applied
   */
  public record LargeChange(long number, int pieces) {
    public boolean isUnfinished() {
      return pieces > 0;
    }
  }

  /**
   * How a release of the application declares the view.
   *
   * @param version that the application gives, from 1
   * @param shape a hash of the tables, and of the fields of their rows
   */
  public record Release(int version, String shape) {
    /** Of an operator, or of a projection without a view. */
    public static final Release NONE = new Release(0, "");
  }

  /**
   * Which secondary indexes can be trusted. Only the application can compute index entries, and
   * during a rollout its nodes declare different indexes. An index is therefore complete only if
   * every row was last written by a node that declares it.
   *
   * @param declared the sorted ids of the indexes with which rows are written now
   * @param backfillFrom the rows from this key on may have the entries of other declarations. It is
   *     never the key of a deleted row, which an erasure must remove
   * @param changedAt the offset of the last write that has changed any of the above
   * @param failedRows for each index that has failed, the number of rows whose value in that index
   *     could not be computed: see {@link RowKeys#failureKeyOf}. Such an index answers no query,
   *     even if it is listed in {@code complete}
   */
  public record Indexes(
      List<String> declared,
      List<String> complete,
      Optional<Bytes> backfillFrom,
      long changedAt,
      Map<String, Long> failedRows) {
    public Indexes(
        List<String> declared,
        List<String> complete,
        Optional<Bytes> backfillFrom,
        long changedAt) {
      this(declared, complete, backfillFrom, changedAt, Map.of());
    }

    public boolean hasFailed(String index) {
      return failedRows.containsKey(index);
    }

    /** The complete indexes that have not failed. */
    public List<String> usable() {
      return complete.stream().filter(id -> !hasFailed(id)).toList();
    }

    /**
     * @param changes for each index, by how many rows its number of failed rows changes
     */
    public Indexes plusFailedRows(Map<String, Long> changes) {
      var next = new TreeMap<>(failedRows);
      changes.forEach((index, rows) -> next.merge(index, rows, Long::sum));
      next.values().removeIf(rows -> rows <= 0);
      return new Indexes(declared, complete, backfillFrom, changedAt, next);
    }

    public boolean mayHaveEntries() {
      return !declared.isEmpty() || backfillFrom.isPresent();
    }

    public Indexes withBackfillFrom(Optional<Bytes> position) {
      return new Indexes(declared, complete, position, changedAt, failedRows);
    }
  }

  /**
   * Lets one run commit next, because it keeps losing to other instances that change the same rows.
   * Of several such runs, the one that has waited longest goes first. Times are in milliseconds;
   * wrong clocks make it less fair, and no less safe.
   *
   * @param duration after which the others go on, because the run may have died
   */
  public record Reservation(long run, long waitingSince, long madeAt, long duration) {
    public boolean blocks(Reservation other, long now) {
      return run != other.run
          && waitingSince <= other.waitingSince
          && Math.abs(now - madeAt) < duration;
    }
  }

  public long rows() {
    return tables.stream().mapToLong(Table::rows).sum();
  }

  public long bytes() {
    return tables.stream().mapToLong(Table::bytes).sum();
  }

  public Optional<Table> table(String name) {
    return tables.stream().filter(it -> it.name().equals(name)).findAny();
  }

  /** Whether an index has all rows of its table, as any index of an empty table does. */
  public boolean isComplete(String index) {
    return indexes.complete().contains(index) && !indexes.hasFailed(index)
        || table(RowKeys.tableOfIndex(index)).filter(it -> it.rows() > 0).isEmpty();
  }

  /** The state in which rows are written with these indexes, from the write at an offset on. */
  public ViewState declaring(List<String> ids, long offset) {
    return ids.equals(indexes.declared()) ? this : refilling(ids, offset);
  }

  /** Like {@link #declaring}, but the backfill begins at the first row in any case. */
  public ViewState refilling(List<String> ids, long offset) {
    var complete = ids.stream().filter(this::isComplete).toList();
    var backfillFrom = Optional.of(Bytes.EMPTY).filter(it -> rows() > 0);
    return withIndexes(new Indexes(ids, complete, backfillFrom, offset, indexes.failedRows()));
  }

  /**
   * The state after a release with these tables has processed events, which all other tables then
   * lack. The start of a release can't decide that, because two releases may both start before the
   * first event.
   */
  public ViewState writtenWithOnly(List<String> declared) {
    var next = this;
    for (var table : tables) {
      if (!table.lacksEvents() && !declared.contains(table.name())) {
        next =
            next.with(new Table(table.name(), table.keyType(), true, table.rows(), table.bytes()));
      }
    }
    return next;
  }

  /** Adds a table, or replaces the one with its name. */
  public ViewState with(Table table) {
    var others = tables.stream().filter(it -> !it.name().equals(table.name()));
    var all = Stream.concat(others, Stream.of(table)).sorted(Comparator.comparing(Table::name));
    return new ViewState(all.toList(), indexes, reservation, lastWriter, newest, largeChange);
  }

  public ViewState withIndexes(Indexes next) {
    return new ViewState(tables, next, reservation, lastWriter, newest, largeChange);
  }

  public ViewState withReservation(Optional<Reservation> next) {
    return new ViewState(tables, indexes, next, lastWriter, newest, largeChange);
  }

  public ViewState withLastWriter(long run) {
    return new ViewState(tables, indexes, reservation, run, newest, largeChange);
  }

  public ViewState withNewest(Release next) {
    return new ViewState(tables, indexes, reservation, lastWriter, next, largeChange);
  }

  public ViewState withLargeChange(LargeChange next) {
    return new ViewState(tables, indexes, reservation, lastWriter, newest, next);
  }
}
