package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The metadata of a view, which is a set of tables in the event store that a projection fills. This
 * record holds the sizes of the tables, the state of the indexes, and the data that coordinates the
 * projection instances that write to the view. The record is updated in the same commit as the
 * rows.
 *
 * <p>There is one such record for each build, that is, for each set of rows since the view was
 * created or a rebuild started. A <em>release</em> is one deployed version of the application, and
 * a <em>run</em> is the execution of a projection instance from one start to the next restart.
 *
 * @param tables all tables that any release has declared in this build, sorted by name
 * @param lastWriter the number of the run that changed rows last, or 0 if an operator did or no run
 *     has changed rows yet. When a run commits a transaction, the store checks that the rows that
 *     the transaction has read are unchanged. The store can omit part of that check for the last
 *     writer, because nobody else has changed a row since that run's previous commit
 * @param newest of the releases that have started, the release that declares the highest version of
 *     the view. This value protects rows from older releases. For example, while {@code newest} has
 *     version 3, a release with version 1 cannot commit a transaction that reads or changes a row
 *     written with version 2 or 3. An operator lifts that restriction with {@code ctl roll-back},
 *     which resets this value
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
   * The key type and the size of one table of a view.
   *
   * @param keyType the types of the parts of a key, such as {@code text+number}
   * @param lacksEvents true if a release that does not declare this table has processed events, so
   *     that the table may not reflect them
   * @param bytes the approximate size of the table's rows and index entries, including their keys
   *     and before compression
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
   * The latest commit that was too large for one Raft command. Such a commit is first stored in
   * pieces, and then applied in several batches.
   *
   * @param number a number that is unique to the commit, or 0 if there has been no such commit
   * @param pieces the number of pieces in which the commit was stored, or 0 once all pieces have
   *     been applied
   */
  public record LargeChange(long number, int pieces) {
    public boolean isUnfinished() {
      return pieces > 0;
    }
  }

  /**
   * How one release of the application declares the view.
   *
   * @param version the version number that the application has given the view, starting at 1
   * @param shape a hash of the tables and of the fields of their rows
   */
  public record Release(int version, String shape) {
    /**
     * The value that stands for no release. It is used, for example, when an operator changes rows,
     * and for a projection without a view.
     */
    public static final Release NONE = new Release(0, "");
  }

  /**
   * Tracks which secondary indexes of a view are complete, and can therefore answer queries.
   *
   * <p>Only the application can compute index entries, and during a rolling deployment its nodes
   * may declare different indexes. An index is therefore complete only if the index entries of
   * every row were last computed by a node that declares the index. A <em>backfill</em> completes a
   * new index by recomputing the index entries of the existing rows in key order. An index has
   * <em>failed</em> while it has rows whose index values could not be computed. A failed index
   * answers no query, even if it is listed in {@code complete}.
   *
   * @param declared the sorted ids of the indexes for which entries are currently written
   * @param complete the ids of the complete indexes
   * @param backfillFrom the key at which the backfill continues, or empty if no backfill is
   *     pending. The rows from this key on may have entries for a different set of indexes. If the
   *     row with this key is deleted, the field moves past it, because deleted data, including its
   *     key, must not remain on disk
   * @param changedAt a number that identifies the last write that changed the declared indexes, or
   *     that restarted or advanced the backfill
   * @param failedRows for each failed index, the number of rows whose index values could not be
   *     computed (see {@link RowKeys#failureKeyOf})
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

    /** Returns the ids of the complete indexes that have not failed. */
    public List<String> usable() {
      return complete.stream().filter(id -> !hasFailed(id)).toList();
    }

    /**
     * Returns a copy with updated numbers of failed rows.
     *
     * @param changes for each index, the number to add to its count of failed rows, which may be
     *     negative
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
   * Gives one run the right to commit next, because its transactions keep conflicting with other
   * instances that change the same rows. If several runs need a reservation, the run that has
   * waited longest goes first. All times are in milliseconds. Wrong clocks can reduce fairness, but
   * do not affect correctness.
   *
   * @param waitingSince the time at which the run started to work on the transaction
   * @param madeAt the time at which the store recorded the reservation, or 0 in a request for a
   *     reservation
   * @param duration the time after which the reservation expires, so that other runs can continue
   *     if the reserving run has died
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

  /**
   * Returns true if the index is known to contain all rows of its table. Every index of an empty
   * table is complete.
   */
  public boolean isComplete(String index) {
    return indexes.complete().contains(index) && !indexes.hasFailed(index)
        || table(RowKeys.tableOfIndex(index)).filter(it -> it.rows() > 0).isEmpty();
  }

  /**
   * Returns the state in which rows are written with the given indexes. If these differ from the
   * declared indexes, a backfill of the existing rows starts at the first row.
   *
   * @param offset a number that identifies the current write, for {@link Indexes#changedAt}
   */
  public ViewState declaring(List<String> ids, long offset) {
    return ids.equals(indexes.declared()) ? this : refilling(ids, offset);
  }

  /**
   * Returns the same state as {@link #declaring}, except that the backfill restarts at the first
   * row even if the declared indexes are unchanged.
   */
  public ViewState refilling(List<String> ids, long offset) {
    var complete = ids.stream().filter(this::isComplete).toList();
    var backfillFrom = Optional.of(Bytes.EMPTY).filter(it -> rows() > 0);
    return withIndexes(new Indexes(ids, complete, backfillFrom, offset, indexes.failedRows()));
  }

  /**
   * Returns the state after a release that declares only the given tables has processed events. All
   * other tables are marked with {@link Table#lacksEvents}. They cannot be marked when the release
   * starts, because two releases may both start before the first event is processed, and it is then
   * still unknown which of them will process events.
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

  /** Returns a copy with the given table, which replaces any table with the same name. */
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
