package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides for each persistence id what a run of an {@link JournalImport} must remove from the
 * target and copy from the source. Making a plan changes neither side, so it also serves as the dry
 * run.
 *
 * <p>It takes two steps. The first compares the fingerprints of both sides, and so finds the ids
 * that differ. The second reads only the rows of these ids that follow the copied ones. If their
 * fingerprint adds up with the target's to that of the source, the copied rows are still valid.
 *
 * <pre>
 * since the last run, the source has      the run removes    and copies
 * the same rows                           nothing            nothing
 * a new id, or more events or snapshots   nothing            the new rows
 * changed or deleted a snapshot           the snapshots      all snapshots, and new events
 * changed or deleted an event             the id             the id
 * another durable state                   the id             the id
 * no row of the id any more               the id             nothing
 * </pre>
 *
 * <p>The lists of ids are on disk, because a source may have more ids than the heap can hold.
 */
final class ImportPlan {
  /** A check holds no rows in memory, so more ids can share a query than in the copy. */
  private static final int IDS_PER_CHECK = 512;

  private final SourceIndex source;
  private final ScanContext scan;
  private final PassRunner passes;

  /** The {@link IdChange} of each id that has rows to copy. */
  private final DiskTables.Table changes;

  private final FingerprintTable outdatedIds;
  private final FingerprintTable outdatedSnapshots;
  private long changedIds;
  private CopyTotals unchanged = new CopyTotals(0, 0, 0, 0);

  private ImportPlan(SourceIndex source, ScanContext scan, DiskTables tables, PassRunner passes) {
    this.source = source;
    this.scan = scan;
    this.passes = passes;
    this.changes = tables.table("changed");
    this.outdatedIds = new FingerprintTable(tables.table("outdated-ids"));
    this.outdatedSnapshots = new FingerprintTable(tables.table("outdated-snapshots"));
  }

  /**
   * Reads both sides.
   *
   * @param tables the temporary ones of this run, in which the plan stays
   * @throws IllegalStateException if the target may be in use, or with all obstacles of the source
   */
  static ImportPlan make(
      SourceIndex source,
      ScanContext scan,
      RaftStorage target,
      ImportLog log,
      DiskTables tables,
      PassRunner passes) {
    var plan = new ImportPlan(source, scan, tables, passes);
    plan.findChangedIds(() -> plan.listTarget(target, log, tables));
    if (log.isEndInDoubt()) {
      CopyFailures.require(
          plan.changedIds == 0 && plan.outdatedIds.all().findAny().isEmpty(), ImportLog.USED);
    }
    plan.forEachChunk("checking", IDS_PER_CHECK, plan::check);
    scan.findings().requireNoObstacles();
    return plan;
  }

  /** The first step. The target is listed while the source begins its scan, which saves time. */
  private void findChangedIds(Supplier<FingerprintTable> listTarget) {
    var comparison =
        CompletableFuture.supplyAsync(() -> new FingerprintJoin(listTarget.get(), this::classify));
    passes.step(
        "reading the source", () -> source.scan((id, rows) -> comparison.join().add(id, rows)));
    comparison.join().end();
  }

  /**
   * Returns the ids of the target whose rows the log knows. The others, such as those that an
   * interrupted run was writing, are outdated.
   */
  private FingerprintTable listTarget(RaftStorage target, ImportLog log, DiskTables tables) {
    var known = new FingerprintTable(tables.table("held"));
    var copied = log.copied();
    target.forEachHead(
        (id, head) ->
            copied
                .get(id)
                .filter(rows -> rows.matches(head))
                .ifPresentOrElse(
                    rows -> known.put(id, rows), () -> outdatedIds.put(id, Fingerprint.NONE)));
    return known;
  }

  private void classify(IdChange change) {
    if (change.inSource().equals(Fingerprint.NONE)) {
      outdatedIds.put(change.id(), change.inTarget());
    } else if (change.inSource().equals(change.inTarget())) {
      unchanged = unchanged.plus(change.inTarget());
    } else {
      scan.checkId(change.id());
      save(change);
      changedIds++;
    }
  }

  private void save(IdChange change) {
    changes.put(DiskTables.key(change.id()), change.encode());
  }

  /** The second step: decides which rows of the target stay, and checks those that are to come. */
  private void check(List<IdChange> chunk) {
    var byIsNew =
        chunk.stream()
            .collect(Collectors.partitioningBy(it -> it.inTarget().equals(Fingerprint.NONE)));
    var decided = new ArrayList<>(byIsNew.get(true));
    var partlyCopied = byIsNew.get(false);
    var keepsEvents = hasOnlyGainedRows(Part.EVENTS, partlyCopied);
    var keepsSnapshots = hasOnlyGainedRows(Part.SNAPSHOTS, partlyCopied);
    for (var change : partlyCopied) {
      var kept = change.inTarget();
      if (!keepsEvents.test(change) || !kept.state().equals(change.inSource().state())) {
        outdatedIds.put(change.id(), kept);
        kept = Fingerprint.NONE;
      } else if (!keepsSnapshots.test(change)) {
        outdatedSnapshots.put(change.id(), kept);
        kept = new Fingerprint(kept.events(), Rows.NONE, kept.state());
      }
      var remaining = change.keeping(kept);
      save(remaining);
      decided.add(remaining);
    }
    for (var part : Part.values()) {
      source.check(part, IdChange.missingRows(part, decided));
    }
  }

  /** Tells whether the copied rows of an id and the later ones are together all its rows. */
  private Predicate<IdChange> hasOnlyGainedRows(Part part, List<IdChange> chunk) {
    var later = new HashMap<String, Rows>();
    source.read(
        part,
        IdChange.missingRows(part, chunk),
        (row, rows) -> later.merge(row.id(), rows, Rows::plus));
    return change ->
        change
            .inTarget()
            .of(part)
            .plus(later.getOrDefault(change.id(), Rows.NONE))
            .equals(change.inSource().of(part));
  }

  /** The ids that have rows to copy. */
  Stream<IdChange> changes() {
    return changes.entries().map(IdChange::decode);
  }

  /** Runs a pass over the {@link #changes}, on several threads. */
  void forEachChunk(String pass, int chunkIds, Consumer<List<IdChange>> action) {
    passes.forEachChunk(pass, changedIds, changes(), IdChange::missingEvents, chunkIds, action);
  }

  /** The number of {@link #changes}. */
  long changedIds() {
    return changedIds;
  }

  /** The ids to remove from the target. */
  FingerprintTable outdatedIds() {
    return outdatedIds;
  }

  /** The ids whose snapshots are to be removed, while their events stay. */
  FingerprintTable outdatedSnapshots() {
    return outdatedSnapshots;
  }

  /** Counts the rows of the ids that are equal on both sides. */
  CopyTotals unchanged() {
    return unchanged;
  }
}
