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
 * One run of the copy from another journal, the {@link MigrationSource}, into the event store. Runs
 * can be repeated while the old application works, so that it has to stop only for a short last
 * one.
 *
 * <p>Copying everything at once would stop the application for the whole copy. Copying only the
 * rows above the highest copied offset would lose data: a transaction may commit a lower offset
 * later, and a deletion leaves no row to find.
 *
 * <p>So the {@link ImportLog} keeps a {@link Fingerprint} of the rows that were copied for each
 * persistence id, and each run compares it with that of the source:
 *
 * <ol>
 *   <li>{@link #plan} finds the ids that differ, and checks their rows. See {@link ImportPlan}.
 *   <li>{@link #copy} marks the target as unfinished, which keeps the application off it. It
 *       removes the ids whose copied rows have changed, and copies what is then missing.
 *   <li>{@link #finish} is the copy of the last run. It also checks that neither side has changed
 *       meanwhile, and then removes the mark.
 * </ol>
 *
 * <p>For example, a first run copies 1 000 000 ids with 100 events each. Then {@code Cart|1} gets
 * the events 101 to 103, and {@code Cart|2} deletes its events up to 40. The next run appends 3
 * events to {@code Cart|1}, removes {@code Cart|2} and copies its remaining 60 events, and writes
 * nothing for the other 999 998 ids.
 *
 * <p>Because a run may remove data, it accepts only a target that no application has written: one
 * that is empty, is marked as unfinished, or has not changed since an import finished. A run may be
 * killed at any point; the next one copies the ids again that it was writing.
 */
public final class JournalImport implements AutoCloseable {
  /** Ids are written in chunks, because a round trip for each would take longer than the work. */
  private static final int IDS_PER_WRITE = 64;

  private final MigrationSource source;
  private final SourceIndex index;
  private final ScanContext scan;
  private final RaftStorage target;
  private final ImportLog log;
  private final ImportPlan plan;
  private final PassRunner passes;

  /** They hold the plan and what the source has sorted, and are deleted with this run. */
  private final DiskTables temporaryTables;

  /** Of the ids that are unchanged, or that this run has copied. */
  private CopyTotals totals;

  /** Whether the copy has read other rows than the plan has seen. Only the last run minds that. */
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
   * Finds what is to be done, and does not change the target. Only one run may be open on a node.
   *
   * @throws IllegalStateException with all obstacles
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

  /** The number of ids that have new or changed rows. */
  public long changedIds() {
    return plan.changedIds();
  }

  /** Copies while the application may run, and leaves the target marked as unfinished. */
  public CopyTotals copy() {
    return CopyFailures.explained(
        CopyFailures.INCOMPLETE,
        () -> {
          target.setMark(log.mark());
          forgetIdsThatWillChange();
          // All removals come first, because another id may have got the offset of a removed event.
          remove("removing changed ids", plan.outdatedIds(), target::purge);
          remove("removing old snapshots", plan.outdatedSnapshots(), target::deleteSnapshots);
          source.prepare(target);
          plan.forEachChunk("copying", IDS_PER_WRITE, this::copyChunk);
          return totals;
        });
  }

  /**
   * After a kill, it is unknown which rows these ids have. So the log forgets them durably before
   * the first write, and the next run removes each id that the log does not know.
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

  /** Records the rows that were really read, so the next run notices what has changed meanwhile. */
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
            // Storing a deletion behind an event would delete that event too.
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
   * Copies the rest, and lets the application start on the target.
   *
   * @throws IllegalStateException unless both sides are equal in the end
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
          log.save(target, target.lastOffsets()); // For a kill before the next save.
          target.removeMark();
          log.save(target, target.lastOffsets());
          return totals;
        });
  }

  /**
   * Each write was read back already. So both sides are equal if the target has just the ids of the
   * log, and the source still has the rows that the plan has seen.
   */
  private void requireEqual() {
    var foreign = "Another process has changed the target during the copy.";
    var copied = log.copied();
    var ids = new AtomicLong();
    CopyFailures.require(!hasSourceChanged, CopyFailures.MOVED);
    target.forEachHead(
        (id, head) -> {
          CopyFailures.require(copied.get(id).filter(it -> it.matches(head)).isPresent(), foreign);
          ids.incrementAndGet();
        });
    CopyFailures.require(index.isAtRest(), CopyFailures.MOVED);
    CopyFailures.require(
        ids.get() == totals.ids() && target.mark().equals(Optional.of(log.mark())), foreign);
  }

  /** See {@link MigrationSource#continuation}. */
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
