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
 * Decides, for each persistence id, what one run of a {@link JournalImport} must remove from the
 * target (the event store) and copy from the source (another journal). Making a plan changes
 * neither side, so it also serves as the dry run.
 *
 * <p>Planning has two steps. The first step compares the {@link Fingerprint}s (compact summaries of
 * each id's rows) of both sides to find the ids that differ. For these ids, the second step reads
 * the source's new rows, which follow the rows already copied. If the fingerprint of the new rows
 * plus the target's fingerprint equals the source's fingerprint, the rows already copied are still
 * valid.
 *
 * <pre>
 * change in the source since the last run   the run removes    and then copies
 * no change                                 nothing            nothing
 * a new id, or later events or snapshots    nothing            the new rows
 * a snapshot was changed or deleted         the snapshots      all snapshots, and new events
 * an event was changed or deleted           the whole id       the whole id
 * the durable state has changed             the whole id       the whole id
 * the id no longer has any rows             the whole id       nothing
 * </pre>
 *
 * The lists of ids are kept on disk, because a source may have more ids than the heap can hold.
 */
final class ImportPlan {
  /**
   * The maximum number of persistence ids for which the second step of planning reads the source in
   * one query.
   */
  private static final int IDS_PER_CHECK = 512;

  private final SourceIndex source;
  private final ScanContext scan;
  private final PassRunner passes;

  /**
   * The {@link IdChange} of each persistence id of the source that is not known to have the same
   * rows in the target, keyed by the id.
   */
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
   * Makes a plan by reading the source and the target.
   *
   * @param tables the temporary tables of this run, in which the plan is stored
   * @throws IllegalStateException if the plan would change a target to which an application may
   *     have written (see {@link ImportLog#isEndInDoubt}), or if the source has problems that
   *     prevent the copy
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

  /**
   * Performs the first step of planning, which finds the ids whose fingerprints differ. To save
   * time, the target is listed on another thread while the source starts its scan.
   */
  private void findChangedIds(Supplier<FingerprintTable> listTarget) {
    var comparison =
        CompletableFuture.supplyAsync(() -> new FingerprintJoin(listTarget.get(), this::classify));
    passes.step(
        "reading the source", () -> source.scan((id, rows) -> comparison.join().add(id, rows)));
    comparison.join().end();
  }

  /**
   * Returns the fingerprints of the target's ids that match their entries in the {@link ImportLog},
   * which records what earlier runs have copied. All other ids of the target, such as the ids that
   * an interrupted run was writing, are scheduled for removal.
   */
  private FingerprintTable listTarget(RaftStorage target, ImportLog log, DiskTables tables) {
    var known = new FingerprintTable(tables.table("held"));
    var copied = log.copied();
    target.forEachHead((id, head) ->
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

  /**
   * Performs the second step of planning for a chunk of changed ids. It decides which rows the
   * target keeps, and validates the rows that will be copied.
   */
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

  /**
   * Reads the new rows of the given ids from the source, and returns a test for whether an id has
   * only gained rows in the given part of its data (events or snapshots). The test passes if the
   * fingerprints of the copied rows and of the new rows add up to the source's fingerprint.
   */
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

  /**
   * Returns the change of each persistence id of the source that is not known to have the same rows
   * in the target.
   */
  Stream<IdChange> changes() {
    return changes.entries().map(IdChange::decode);
  }

  /**
   * Splits the {@link #changes} into chunks of at most {@code chunkIds} ids, and applies the action
   * to the chunks on several threads.
   *
   * @param pass the name under which the progress is displayed
   */
  void forEachChunk(String pass, int chunkIds, Consumer<List<IdChange>> action) {
    passes.forEachChunk(pass, changedIds, changes(), IdChange::missingEvents, chunkIds, action);
  }

  /**
   * Returns the number of persistence ids of the source that are not known to have the same rows in
   * the target.
   */
  long changedIds() {
    return changedIds;
  }

  /** Returns the persistence ids that must be removed from the target completely. */
  FingerprintTable outdatedIds() {
    return outdatedIds;
  }

  /**
   * Returns the persistence ids whose snapshots must be removed from the target, while their events
   * are kept.
   */
  FingerprintTable outdatedSnapshots() {
    return outdatedSnapshots;
  }

  /**
   * Returns the totals of the persistence ids that are known to be equal in the source and the
   * target.
   */
  CopyTotals unchanged() {
    return unchanged;
  }
}
