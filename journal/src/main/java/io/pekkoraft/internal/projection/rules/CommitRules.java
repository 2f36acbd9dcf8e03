package io.pekkoraft.internal.projection.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.projection.rules.ViewRowReader.Stored;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.MutationBuilder.FollowUp;
import io.pekkoraft.internal.store.schema.RequestDecision;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Validates and applies the commits of a projection, using optimistic concurrency control (Kung and
 * Robinson, 1981). A commit can store new offsets and, for a projection with a view, a transaction
 * that changes rows of the view. A view is a set of tables in the event store that the projection
 * fills.
 *
 * <p>The handler of a view holds no locks. Its commit succeeds only if the offsets, rows and key
 * ranges that it has read are unchanged. For example, if two instances read the same counter row
 * and both increment it, the second commit fails with {@code CONFLICT}, and that instance has to
 * read the row again. The view is therefore the same as if the handlers had run one after the
 * other, and concurrent commits never apply an event twice.
 *
 * <p>This class also applies a <em>backfill</em>, which adds the existing rows to a new secondary
 * index. In this file, a <em>run</em> is one execution of a projection instance, from its start
 * until it stops or fails. A <em>release</em> is a version of the application, and each row records
 * the <em>view version</em> (the version number that a release declares for the view) of the
 * release that wrote it.
 */
final class CommitRules {
  /**
   * The size limit for one write of a backfill, in bytes. The write stops after the row that
   * exceeds this limit, so it nearly always fits into one Raft command of the default size.
   */
  private static final int BACKFILL_BYTES = 64 << 10;

  /** The estimated heap overhead of the objects that hold one index key, in bytes. */
  private static final int INDEX_KEY_OVERHEAD = 48;

  private final ProjectionKeys keys;
  private final ReadHandle store;
  private final ViewState before;
  private final ViewRowReader rows;

  /**
   * The revision of the rows that a commit writes. A later commit detects from a row's revision
   * whether the row has changed since it was read.
   *
   * <p>The event store gives each write an increasing number, its <em>store offset</em>, which must
   * not be confused with the projection offsets that a commit stores. The revision is the store
   * offset of the Raft group's last stored write plus one. Each commit is itself a write and raises
   * that store offset, so the next commit has a higher revision.
   *
   * <p>The request's own store offset is not used as the revision, because the group's writer (the
   * actor that proposes the writes) assigns it later, and the rows would then have to be encoded on
   * that actor's thread.
   */
  private final long revision;

  /**
   * The existing rows that the request changes or that it reads by key. The keys of the map are the
   * row keys.
   */
  private final Map<String, Stored> stored = new LinkedHashMap<>();

  private final Map<String, Integer> storedBytes = new LinkedHashMap<>();

  /**
   * The highest view version among the stored rows that have been looked up to validate the
   * request.
   */
  private int highestVersion;

  /**
   * The estimated heap size, in bytes, of the index keys that the changed rows had before this
   * request.
   */
  private long formerIndexBytes;

  private final ViewChange batch;

  /**
   * The tables that the request changes, with their updated row counts and sizes, by table name.
   */
  private final Map<String, Table> tables = new LinkedHashMap<>();

  /**
   * For each index, the amount by which the request changes {@link Indexes#failedRows}, the number
   * of rows whose index value could not be computed.
   */
  private final Map<String, Long> failedRows = new LinkedHashMap<>();

  private CommitRules(ProjectionKeys keys, ViewState before, ReadHandle store) {
    this.keys = keys;
    this.store = store;
    this.before = before;
    this.rows = new ViewRowReader(keys, store);
    this.revision = WriterHandover.lastOffset(store) + 1;
    this.batch = new ViewChange(keys);
  }

  static RequestDecision<Outcome> decide(
      Commit commit, ProjectionKeys keys, Optional<ViewState> view, ReadHandle store) {
    var offsets = Mutations.builder();
    var repeated = 0;
    for (var offset : commit.offsets()) {
      var key = keys.offset(offset.key(), offset.isOfPartition());
      var before =
          store
              .get(key)
              .map(ProjectionRecords::offset)
              .orElse(StoredOffset.initial(offset.key(), offset.isOfPartition()));
      if (offset.equals(before)) {
        repeated++;
      } else if (offset.revision() != before.revision() + 1
          && offset.revision() != Commit.ANY_REVISION) {
        return change ->
            before.run() == SliceHandover.RUN ? Outcome.INTERRUPTED : Outcome.OFFSET_MOVED;
      }
      offsets.put(key, ProjectionRecords.encode(before.next(offset.run(), offset.value())));
    }
    if (repeated > 0) {
      // If all offsets are already stored, an earlier attempt of this commit succeeded and its
      // response was lost. If only some are, the commit conflicts with the stored offsets.
      var outcome = repeated == commit.offsets().size() ? Outcome.COMMITTED : Outcome.OFFSET_MOVED;
      return change -> outcome;
    }
    new SkipRules(keys, store).add(commit.skips(), view.isPresent(), offsets);

    if (commit.transaction().isEmpty()) {
      return change -> addIfItFits(offsets, change);
    }
    // A commit that does not fit into one Raft command is first stored in pieces, which are then
    // applied to the rows (see ViewChange). The follow-up tells the group's writer what to do once
    // the pieces are stored. With SWEEP, the writer replies at once, and applies the pieces in the
    // background. REPEAT_AND_SWEEP delays the reply until the whole commit is applied: the writer
    // executes this request again, and like every write to the projection, the repeated request
    // first applies the remaining pieces. It then finds its offsets already stored, and returns
    // COMMITTED above. A commit without offsets, such as an import of rows, cannot recognize its
    // own success in this way, so it must not be repeated.
    var afterCommit = commit.offsets().isEmpty() ? FollowUp.SWEEP : FollowUp.REPEAT_AND_SWEEP;
    return new CommitRules(keys, view.orElse(ViewState.EMPTY), store)
        .decide(commit.transaction().get(), offsets.build(), afterCommit);
  }

  private static Outcome addIfItFits(Mutations.Builder offsets, MutationBuilder change) {
    if (offsets.size() > change.room()) {
      return Outcome.TOO_LARGE;
    }
    change.addAll(offsets.build());
    return Outcome.COMMITTED;
  }

  private RequestDecision<Outcome> decide(
      Transaction transaction, Mutations offsets, FollowUp afterCommit) {
    var isCurrent = validate(transaction, before);
    if (transaction.instance().isPresent() && hasNewerRow(transaction.version(), before)) {
      return change -> Outcome.NEWER_ROW;
    } else if (isCurrent && formerIndexBytes > ViewChange.MAX_BYTES) {
      return change -> Outcome.TOO_LARGE;
    }
    var own = transaction.reservation();
    var write =
        Optional.of(transaction)
            .filter(it -> isCurrent)
            .map(it -> batch.finish(offsets, before, write(it), afterCommit, store));
    return change -> {
      var now = change.timestampFor(0);
      if (before.reservation().filter(other -> other.blocks(own, now)).isPresent()) {
        return Outcome.BLOCKED;
      } else if (write.isPresent()) {
        return write.get().applyTo(change) ? Outcome.COMMITTED : Outcome.TOO_LARGE;
      } else if (own.duration() > 0) {
        var made = new Reservation(own.run(), own.waitingSince(), now, own.duration());
        change.put(
            keys.view(), ProjectionRecords.encode(before.withReservation(Optional.of(made))));
      }
      return Outcome.CONFLICT;
    };
  }

  /**
   * Returns true if everything that the transaction has read is unchanged. Also loads the rows that
   * the transaction replaces.
   *
   * <p>There is a fast path if the latest change to the view's rows was made by the run that is now
   * committing. The reads of a run reflect its previous commit, even if a follower served them (see
   * {@link LocalReadRule}). Nobody else has changed a row since that commit, so all rows are still
   * as the run read them. In this case, a row that was read by key is looked up again only if its
   * index entries or its view version may be needed.
   *
   * <p>The transaction's <em>reservation</em> identifies its run. A run that keeps conflicting with
   * other runs also uses the reservation to ask for the right to commit next.
   */
  private boolean validate(Transaction transaction, ViewState view) {
    var run = transaction.reservation().run();
    var isOnlyWriter = run != 0 && run == view.lastWriter();
    var mayBeNewer = view.newest().version() > transaction.version();
    var changed = new LinkedHashSet<String>();
    transaction.changes().forEach(row -> changed.add(row.key()));
    for (var read : transaction.reads()) {
      if (isOnlyWriter && read.revision() == 0) {
        storedBytes.put(read.key(), 0);
      } else if (isOnlyWriter && !mayBeNewer && !view.indexes().mayHaveEntries()) {
        storedBytes.put(read.key(), read.rowBytes());
        stored.put(read.key(), Stored.at(read.revision()));
      } else {
        load(
            read.key(),
            changed.contains(read.key()) ? this::toReplace : row -> Stored.at(row.revision()));
      }
    }
    changed.forEach(key -> load(key, this::toReplace));
    return transaction.reads().stream().noneMatch(read -> read.revision() != revisionOf(read.key()))
        && (isOnlyWriter && !mayBeNewer
            || transaction.ranges().stream().allMatch(this::isUnchanged));
  }

  /**
   * Returns the part of a row that is kept in memory in order to replace the row: everything except
   * its value. Once the index keys of all replaced rows exceed {@link ViewChange#MAX_BYTES}, only
   * the revision is kept, because the commit is then rejected anyway.
   */
  private Stored toReplace(Stored row) {
    row.indexKeys().forEach(key -> formerIndexBytes += key.size() + INDEX_KEY_OVERHEAD);
    return formerIndexBytes > ViewChange.MAX_BYTES ? Stored.at(row.revision()) : row.withoutValue();
  }

  private boolean isUnchanged(RangeRead read) {
    return read.range().index().map(before::isComplete).orElse(true)
        && rows.readAgain(read, this::noteVersion).equals(read);
  }

  /**
   * Looks up a row and records its size and version, unless the row has already been loaded.
   *
   * @param kept selects the part of the row that stays in memory. Whole rows are not always kept,
   *     because a small request may delete thousands of large rows
   */
  private void load(String key, UnaryOperator<Stored> kept) {
    if (!storedBytes.containsKey(key)) {
      var row = rows.lookUp(key).map(Stored::decode);
      storedBytes.put(key, bytesOf(key, row));
      row.ifPresent(this::noteVersion);
      row.map(kept).ifPresent(it -> stored.put(key, it));
    }
  }

  private void noteVersion(Stored row) {
    highestVersion = Math.max(highestVersion, row.version());
  }

  /**
   * Returns true if the validation has found that the transaction has read or would change a row
   * that was written with a higher view version. Such a commit is rejected if it comes from a
   * projection instance, because an older release drops the fields that it does not know, even from
   * a row that it only copies or moves.
   *
   * <p>The check applies only while the view records a higher version than that of the transaction.
   * An operator resets the recorded version with {@code ProjectionAdmin.rollBack}, after which the
   * older release may overwrite such rows.
   */
  private boolean hasNewerRow(int version, ViewState view) {
    return view.newest().version() > version && highestVersion > version;
  }

  private long revisionOf(String key) {
    return stored.containsKey(key) ? stored.get(key).revision() : 0;
  }

  /**
   * Adds the changes of the transaction to {@link #batch}, and returns the state of the view after
   * these changes.
   */
  private ViewState write(Transaction transaction) {
    var run = transaction.reservation().run();
    var changes = transaction.changes();
    var backfillFrom = before.indexes().backfillFrom().map(it -> pastDeletedRows(it, changes));
    var view =
        before
            .withReservation(before.reservation().filter(it -> it.run() != run))
            .withIndexes(before.indexes().withBackfillFrom(backfillFrom));
    if (changes.stream().anyMatch(row -> row.value().isPresent())) {
      view = view.declaring(transaction.indexes(), revision);
    }
    changes.stream()
        .map(RowChange::key)
        .filter(stored::containsKey)
        .findFirst()
        .ifPresent(key -> markForErasure(key, batch));
    for (var row : changes) {
      replace(
          row.key(),
          row.value().map(it -> new Stored(revision, it, row.indexKeys(), transaction.version())));
    }
    var next = withNewNumbers(changes.isEmpty() ? view : view.withLastWriter(run));
    return transaction.tables().isEmpty() ? next : next.writtenWithOnly(transaction.tables());
  }

  private Bytes pastDeletedRows(Bytes position, List<RowChange> changes) {
    var deleted =
        changes.stream()
            .filter(row -> row.value().isEmpty())
            .map(RowChange::key)
            .collect(Collectors.toSet());
    return deleted.contains(new String(position.toArray(), UTF_8))
        ? rows.firstFrom(position, deleted::contains)
        : position;
  }

  /**
   * Deletes the key of a row before the row is overwritten, so that the old value is later erased
   * from disk. A put alone would leave the old value in the database files. A delete, in contrast,
   * schedules a rewrite of the replica's database files, which is due within {@code
   * pekko-raft.event-store.erase-within}. That rewrite removes the obsolete values of all keys, so
   * one deleted key per commit is enough.
   */
  private void markForErasure(String key, ViewChange batch) {
    batch.delete(keys.row(key));
  }

  static RequestDecision<Boolean> decide(
      Backfill backfill, ProjectionKeys keys, ViewState view, ReadHandle store) {
    return backfill.basedOn() != view.indexes().changedAt()
        ? change -> false
        : new CommitRules(keys, view, store).backfill(backfill);
  }

  /**
   * Replaces the index entries of the rows in a backfill request, except for rows that have changed
   * since the request was created. The method stops early if the write exceeds {@link
   * #BACKFILL_BYTES}. Each row keeps its revision, so the backfill causes no conflict that would
   * make a handler run again.
   */
  private RequestDecision<Boolean> backfill(Backfill request) {
    // Continue at the first row that still exists, because the next row may have been deleted since
    // the request was created.
    var next = request.next().map(it -> rows.firstFrom(it, key -> false));
    for (var row : request.rows()) {
      load(row.key(), UnaryOperator.identity());
      if (row.revision() != revisionOf(row.key())
          || row.indexKeys().equals(stored.get(row.key()).indexKeys())) {
        continue;
      } else if (batch.bytes() > BACKFILL_BYTES) {
        next = Optional.of(Bytes.wrap(RecordOutput.utf8(row.key())));
        break;
      }
      var old = stored.get(row.key());
      var indexKeys = sparingCompleteIndexes(row.indexKeys(), old);
      var indexed = new Stored(old.revision(), old.value(), indexKeys, old.version());
      replace(row.key(), Optional.of(indexed));
    }
    var declared = before.indexes().declared();
    var complete = next.isEmpty() ? declared : before.indexes().complete();
    var indexes = new Indexes(declared, complete, next, revision, before.indexes().failedRows());
    var after = withNewNumbers(before.withIndexes(indexes));
    return batch.finish(Mutations.NONE, before, after, FollowUp.SWEEP, store);
  }

  /**
   * Returns the index keys to store for a backfilled row. A backfill computes the keys of all
   * indexes, not only those of the new index. That computation can fail, for example because the
   * row cannot be deserialized. If it has failed for an index that already covers all rows, the row
   * keeps its stored keys for that index, so that the index stays usable.
   */
  private List<Bytes> sparingCompleteIndexes(List<Bytes> computed, Stored row) {
    var indexKeys = new ArrayList<Bytes>();
    for (var key : computed) {
      var spared = RowKeys.failedIndexOf(key).filter(before::isComplete);
      indexKeys.addAll(
          spared.map(id -> RowKeys.keysInIndex(id, row.indexKeys())).orElse(List.of(key)));
    }
    return indexKeys;
  }

  /**
   * Writes a row, or deletes it if {@code row} is empty, and updates its index entries and the
   * totals of its table.
   */
  private void replace(String key, Optional<Stored> row) {
    var old = Optional.ofNullable(stored.get(key));
    var oldIndexKeys = old.map(Stored::indexKeys).orElse(List.of());
    var newIndexKeys = row.map(Stored::indexKeys).orElse(List.of());
    for (var indexKey : without(oldIndexKeys, newIndexKeys)) {
      batch.delete(keys.indexEntry(indexKey, key));
      RowKeys.failedIndexOf(indexKey).ifPresent(id -> failedRows.merge(id, -1L, Long::sum));
    }
    for (var indexKey : without(newIndexKeys, oldIndexKeys)) {
      batch.put(keys.indexEntry(indexKey, key), RecordOutput.utf8(key));
      RowKeys.failedIndexOf(indexKey).ifPresent(id -> failedRows.merge(id, 1L, Long::sum));
    }
    if (row.isPresent()) {
      batch.put(keys.row(key), row.get().encode());
    } else if (old.isPresent()) {
      batch.delete(keys.row(key));
    }
    var name = RowKeys.tableOf(key);
    var table = tables.containsKey(name) ? tables.get(name) : tableBefore(name);
    var moreRows = Boolean.compare(row.isPresent(), old.isPresent());
    tables.put(name, table.plus(moreRows, bytesOf(key, row) - storedBytes.get(key)));
  }

  private static Collection<Bytes> without(List<Bytes> indexKeys, List<Bytes> others) {
    if (indexKeys.isEmpty() || others.isEmpty()) {
      return indexKeys;
    }
    var rest = new TreeSet<>(Bytes::compareTo);
    rest.addAll(indexKeys);
    others.forEach(rest::remove);
    return rest;
  }

  private Table tableBefore(String name) {
    return before.table(name).orElseGet(() -> new Table(name, KeyType.TEXT.toString()));
  }

  private ViewState withNewNumbers(ViewState view) {
    var next = view;
    for (var table : tables.values()) {
      next = next.with(table);
    }
    return failedRows.isEmpty()
        ? next
        : next.withIndexes(next.indexes().plusFailedRows(failedRows));
  }

  private static int bytesOf(String key, Optional<Stored> row) {
    return row.map(it -> new RowChange(key, Optional.of(it.value()), it.indexKeys()).bytes())
        .orElse(0);
  }
}
