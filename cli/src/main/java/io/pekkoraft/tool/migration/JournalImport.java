package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.FingerprintTable.OfId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * One run of an import, which copies the data of another journal (the {@link MigrationSource}) into
 * the event store (the target). Runs can be repeated while the old application is still working, so
 * that the application has to be stopped only for a short final run.
 *
 * <p>Copying everything in one run would stop the application for the duration of the whole copy.
 * Copying only the rows above the highest offset copied so far would lose data, because a
 * transaction may commit a lower offset later, and a deletion adds no row with a new offset.
 *
 * <p>Instead, the {@link ImportLog} keeps a {@link Fingerprint} (a compact summary) of the rows
 * that were copied for each persistence id, and each run compares it with the id's fingerprint in
 * the source:
 *
 * <ol>
 *   <li>{@link #plan} finds the ids that differ, and validates their rows. See {@link ImportPlan}.
 *   <li>{@link #copy} marks the target as an unfinished import, which prevents the application from
 *       starting on it. It removes the outdated data that the plan has found, and then copies the
 *       missing rows.
 *   <li>The final run calls {@link #finish} instead of {@code copy}. After copying, it verifies
 *       that neither side has been changed by another process during the run, and then removes the
 *       mark.
 * </ol>
 *
 * <p>For example, a first run copies 1 000 000 ids with 100 events each. Then {@code Cart|1}
 * persists the events 101 to 103, and {@code Cart|2} deletes its events up to 40. The next run
 * appends 3 events to {@code Cart|1}, removes {@code Cart|2} and copies its remaining 60 events,
 * and writes nothing for the other 999 998 ids.
 *
 * <p>A run may remove data, but must not remove data that an application has written. The target
 * must therefore be empty, be marked as an unfinished import, or appear unchanged since an import
 * finished (see {@link ImportLog}). A run may be killed at any point. The next run then copies
 * again the ids that the killed run was going to change but had not finished.
 */
public final class JournalImport implements AutoCloseable {
  /**
   * The maximum number of persistence ids in a chunk. The ids of a chunk are written or removed
   * together, because with one id at a time, the round trips would take longer than the work
   * itself.
   */
  private static final int IDS_PER_WRITE = 64;

  private final MigrationSource source;
  private final SourceIndex index;
  private final ScanContext scan;
  private final RaftStorage target;
  private final ImportLog log;
  private final ImportPlan plan;
  private final PassRunner passes;

  /**
   * The on-disk tables that hold the plan and any rows that the source has to sort during its scan.
   * They are deleted when this run is closed.
   */
  private final DiskTables temporaryTables;

  /** The totals of the persistence ids that are unchanged or that this run has copied so far. */
  private CopyTotals totals;

  /**
   * True if the rows that were copied differ from the rows that the plan saw. This is an error only
   * in the final run, during which the application must be stopped.
   */
  private volatile boolean hasSourceChanged;

  private JournalImport(
      MigrationSource source,
      SourceIndex index,
      ScanContext scan,
      RaftStorage target,
      ImportLog log,
      ImportPlan plan,
      PassRunner passes,
      DiskTables temporaryTables) {
    this.source = source;
    this.index = index;
    this.scan = scan;
    this.target = target;
    this.log = log;
    this.plan = plan;
    this.passes = passes;
    this.temporaryTables = temporaryTables;
    this.totals = plan.unchanged();
  }

  /**
   * Starts a run by determining what must be removed and copied, without changing the target. Only
   * one run may be open on a node at a time.
   *
   * @throws IllegalStateException if the copy is not possible. The message lists the problems that
   *     were found
   */
  public static JournalImport plan(
      MigrationSource source, RaftStorage target, RowRules rules, PassRunner passes) {
    return CopyFailures.explained(
        CopyFailures.UNCHANGED, () -> openAndPlan(source, target, rules, passes));
  }

  private static JournalImport openAndPlan(
      MigrationSource source, RaftStorage target, RowRules rules, PassRunner passes) {
    var opened = new ArrayList<DiskTables>();
    try {
      var directory = target.workDirectory();
      var durable = new DiskTables(directory.resolve("copied"), /* isTemporary= */ false);
      opened.add(durable);
      var temporary = new DiskTables(directory.resolve("run"), /* isTemporary= */ true);
      opened.add(temporary);
      var log = ImportLog.of(durable, target, source);
      var scan = new ScanContext(rules, temporary, target::qualify);
      var index = source.index(scan);
      var plan = ImportPlan.make(index, scan, target, log, temporary, passes);
      CopyFailures.require(
          plan.unchanged().ids() + plan.changedIds() > 0 || source.mayLackEntities(),
          CopyFailures.EMPTY);
      return new JournalImport(source, index, scan, target, log, plan, passes, temporary);
    } catch (RuntimeException e) {
      opened.forEach(DiskTables::close);
      throw e;
    }
  }

  /**
   * Returns the number of persistence ids of the source that are not known to have the same rows in
   * the target.
   */
  public long changedIds() {
    return plan.changedIds();
  }

  /**
   * Executes the plan, and leaves the target marked as an unfinished import. The old application
   * may continue to write to the source meanwhile.
   */
  public CopyTotals copy() {
    return CopyFailures.explained(
        CopyFailures.INCOMPLETE,
        () -> {
          target.setMark(log.mark());
          forgetIdsThatWillChange();
          // Perform all removals before copying, because another id may have been given the offset
          // of a removed event.
          remove("removing changed ids", plan.outdatedIds(), target::purge);
          remove("removing old snapshots", plan.outdatedSnapshots(), target::deleteSnapshots);
          source.prepare(target);
          plan.forEachChunk("copying", IDS_PER_WRITE, this::copyChunk);
          return totals;
        });
  }

  /**
   * Updates the import log durably so that it no longer contains the ids that this run will change.
   * This must happen before the first write to these ids, because a killed run leaves it unknown
   * which of their rows the target has. An id returns to the log once it has been copied, and the
   * next run removes from the target every id that is not in the log.
   */
  private void forgetIdsThatWillChange() {
    var copied = log.copied();
    if (copied.all().findAny().isPresent()) {
      plan.changes().map(IdChange::id).forEach(copied::remove);
      plan.outdatedIds().all().map(OfId::id).forEach(copied::remove);
    }
    log.save(target, List.of());
  }

  private void remove(
      String pass, FingerprintTable ids, Function<String, CompletionStage<Done>> removal) {
    passes.forEachChunk(
        pass,
        ids.all().count(),
        ids.all(),
        old -> old.value().events().count(),
        IDS_PER_WRITE,
        chunk -> CompletionStages.all(chunk.stream().map(OfId::id).map(removal).toList()).join());
  }

  /**
   * Copies the missing rows of a chunk of ids. The import log records the fingerprints of the rows
   * that were actually read, rather than the planned fingerprints, so that the next run detects
   * what has changed in the meantime.
   */
  private void copyChunk(List<IdChange> chunk) {
    var copied = new HashMap<String, Fingerprint>();
    chunk.forEach(change -> copied.put(change.id(), change.inTarget()));
    for (var part : Part.values()) {
      var batch = new RowBatch(target);
      index.read(
          part,
          IdChange.missingRows(part, chunk),
          (row, rows) -> {
            var before = copied.get(row.id());
            // A Deletion row stands for an event that the source has marked as deleted. Storing it
            // deletes all events up to its sequence number, so skip it if an earlier event of the
            // entity still exists. Its sequence number becomes a gap in the entity's history.
            var isGap = row.item() instanceof EntityItem.Deletion && before.events().count() > 0;
            if (!isGap) {
              batch.add(scan.rules().renamed(row));
            }
            copied.put(row.id(), before.plus(part, rows));
          });
      batch.flush();
    }
    log.copied().putAll(copied);
    copied.values().forEach(this::count);
    if (chunk.stream().anyMatch(change -> !copied.get(change.id()).equals(change.inSource()))) {
      hasSourceChanged = true;
    }
  }

  private synchronized void count(Fingerprint id) {
    totals = totals.plus(id);
  }

  /**
   * Performs the final copy, verifies the result, and removes the mark of the unfinished import, so
   * that the application can start on the target. The old application must have been stopped.
   *
   * @throws IllegalStateException if the source appears to be a standby database (a replica that
   *     may lack the latest writes), or if the source and the target are not equal after the copy
   */
  public CopyTotals finish() {
    CopyFailures.require(
        !source.isStandby(),
        "The database is a standby, which may lack the last writes. Use the primary for the final"
            + " copy. "
            + CopyFailures.UNCHANGED);
    copy();
    return CopyFailures.explained(
        CopyFailures.INCOMPLETE,
        () -> {
          passes.step("comparing", this::requireEqual);
          source.complete(target, scan);
          // Record the offset of the last write in each of the target's Raft groups. Once the mark
          // is gone, a later run uses these offsets to check whether an application may have
          // written to the target. Removing the mark is itself a write, so record the offsets both
          // before and after the removal. If the process is killed between the removal and the
          // second save, the next run uses the offsets of the first save to check whether the
          // removal may have been the only write since then (see ImportLog.isEndInDoubt).
          log.save(target, target.lastOffsets());
          target.removeMark();
          log.save(target, target.lastOffsets());
          return totals;
        });
  }

  /**
   * Verifies that the source and the target are equal, without reading the copied rows again.
   * {@link RaftStorage} has already read back and compared each row when it wrote the row. It
   * therefore suffices that the target contains exactly the ids in the import log, and that the
   * source still has the rows that the plan saw.
   */
  private void requireEqual() {
    var foreign = "Another process has changed the target during the copy.";
    var copied = log.copied();
    var ids = new AtomicLong();
    CopyFailures.require(!hasSourceChanged, CopyFailures.MOVED);
    target.forEachHead((id, head) -> {
      CopyFailures.require(copied.get(id).filter(it -> it.matches(head)).isPresent(), foreign);
      ids.incrementAndGet();
    });
    CopyFailures.require(index.isAtRest(), CopyFailures.MOVED);
    CopyFailures.require(
        ids.get() == totals.ids() && target.mark().equals(Optional.of(log.mark())), foreign);
  }

  /**
   * Returns the text that tells the operator where projections continue after the import. See
   * {@link MigrationSource#continuation}.
   */
  public String continuation() {
    return source.continuation(scan);
  }

  @Override
  public void close() {
    try (temporaryTables) {
      log.store().close();
    }
  }
}
