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
 * Validates and applies the transactions of a projection, by optimistic concurrency control (Kung
 * and Robinson, 1981). A handler runs on its own node without locks. Its commit passes only if the
 * offsets, the rows and the ranges that it has read are unchanged, so the view is as if the
 * handlers had run one after the other, each event once.
 */
final class CommitRules {
  /** A write of a backfill ends after the row that exceeds it, so it nearly always fits a batch. */
  private static final int BACKFILL_BYTES = 64 << 10;

  /** What the objects for an index key take on the heap. */
  private static final int INDEX_KEY_OVERHEAD = 48;

  private final ProjectionKeys keys;
  private final ReadHandle store;
  private final ViewState before;
  private final ViewRowReader rows;

  /**
   * Of the rows that the request writes. An earlier commit has an offset at or above its revision,
   * so this one is higher. It is known before the request gets its own offset, which spares the
   * writer's thread the encoding of the rows.
   */
  private final long revision;

  /** Those of the request's rows that exist. */
  private final Map<String, Stored> stored = new LinkedHashMap<>();

  private final Map<String, Integer> storedBytes = new LinkedHashMap<>();

  /** The highest version among the rows that the request has read or changes. */
  private int highestVersion;

  /** Of the index keys that the changed rows had before. */
  private long formerIndexBytes;

  private final ViewChange batch;

  /** The new numbers of the tables that the request changes. */
  private final Map<String, Table> tables = new LinkedHashMap<>();

  /** By how many rows the request changes {@link Indexes#failedRows}. */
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
      // An earlier attempt was committed, and its reply was lost.
      var outcome = repeated == commit.offsets().size() ? Outcome.COMMITTED : Outcome.OFFSET_MOVED;
      return change -> outcome;
    }
    new SkipRules(keys, store).add(commit.skips(), view.isPresent(), offsets);

    if (commit.transaction().isEmpty()) {
      return change -> addIfItFits(offsets, change);
    }
    // Only a commit with offsets recognizes itself when it is decided again.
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
   * Returns whether all that the transaction has read is unchanged, and loads the rows that it
   * replaces.
   *
   * <p>The reads of a run include its previous commit, also if a follower has served them ({@link
   * LocalReadRule}). If nobody else has changed a row since that commit, the rows are as the run
   * has read them, and a second lookup is needed only to find their index entries, or their
   * versions.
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

  /** Keeps the index keys of a row, unless deleting all such entries would be too large anyway. */
  private Stored toReplace(Stored row) {
    row.indexKeys().forEach(key -> formerIndexBytes += key.size() + INDEX_KEY_OVERHEAD);
    return formerIndexBytes > ViewChange.MAX_BYTES ? Stored.at(row.revision()) : row.withoutValue();
  }

  private boolean isUnchanged(RangeRead read) {
    return read.range().index().map(before::isComplete).orElse(true)
        && rows.readAgain(read, this::noteVersion).equals(read);
  }

  /**
   * @param kept what stays in memory of a row. A small request may delete thousands of large ones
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
   * An older release drops the fields that it does not know, also of a row that it only copies or
   * moves. A rollback has lowered the view's version below that of such rows.
   */
  private boolean hasNewerRow(int version, ViewState view) {
    return view.newest().version() > version && highestVersion > version;
  }

  private long revisionOf(String key) {
    return stored.containsKey(key) ? stored.get(key).revision() : 0;
  }

  /** Adds the transaction's changes to the batch, and returns the state after them. */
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
   * A put alone leaves the old value in the files. One deleted key makes a replica erase them all.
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

  /** A row keeps its revision, so the backfill makes no handler run again. */
  private RequestDecision<Boolean> backfill(Backfill request) {
    // The next row may have been deleted since the request was made.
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
   * A backfill computes the keys of all indexes. If it fails on a row, for example because the row
   * is unreadable, the indexes that are already in use keep the row's stored keys.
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

  /** Writes or deletes a row with its index entries. */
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
