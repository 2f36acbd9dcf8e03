package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import io.pekkoraft.tool.migration.FingerprintJoin.Pair;
import io.pekkoraft.tool.migration.FingerprintTable.OfId;
import io.pekkoraft.tool.migration.SourceIndex.Range;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * One run of the copy from a {@link Source} into the event store. It copies the rows that were
 * added since the last run. An id whose earlier rows have changed is removed and copied again.
 *
 * <p>So a run may remove data, and accepts only a target that no application has written: one that
 * is empty, is marked as an unfinished import, or has not changed since an import finished.
 *
 * <p>What it knows of each id is on disk. It reads and writes the ids in chunks, because a round
 * trip for each id would take longer than the work.
 */
public final class Import implements AutoCloseable {
  private static final int IDS_PER_WRITE = 64;

  /** A check holds no rows in memory, so more ids can share a query. */
  private static final int IDS_PER_CHECK = 512;

  private final Source source;
  private final RaftStorage target;
  private final PassRunner passes;
  private final DiskTables scratch;
  private final ImportLog log;
  private final ScanContext scan;
  private final SourceIndex index;

  /** The {@link Pair} of each id to copy. */
  private final DiskTables.Table changed;

  private final FingerprintTable outdatedIds;
  private final FingerprintTable outdatedSnapshots;
  private long changedIds;

  /** Of the ids that are unchanged, or that this run has copied. */
  private Totals totals = new Totals(0, 0, 0, 0);

  private volatile boolean hasSourceMoved;

  /**
   * Finds what is to be done, and does not change the target. Only one run may be open on a node.
   *
   * @throws IllegalStateException with all obstacles
   */
  public static Import plan(Source source, RaftStorage target, RowRules rules, PassRunner passes) {
    return CopyFailures.explained(
        CopyFailures.UNCHANGED, () -> new Import(source, target, rules, passes));
  }

  private Import(Source source, RaftStorage target, RowRules rules, PassRunner passes) {
    this.source = source;
    this.target = target;
    this.passes = passes;
    var opened = new ArrayList<DiskTables>();
    try {
      var store =
          new DiskTables(target.workDirectory().resolve("copied"), /* isTemporary= */ false);
      opened.add(store);
      this.scratch = new DiskTables(target.workDirectory().resolve("run"), /* isTemporary= */ true);
      opened.add(scratch);
      this.log = ImportLog.of(store, target, source);
      this.scan = new ScanContext(rules, scratch, target::qualify);
      this.index = source.index(scan);
      this.changed = scratch.table("changed");
      this.outdatedIds = new FingerprintTable(scratch.table("outdated-ids"));
      this.outdatedSnapshots = new FingerprintTable(scratch.table("outdated-snapshots"));
      findChanges();
    } catch (RuntimeException e) {
      opened.forEach(DiskTables::close);
      throw e;
    }
  }

  private void findChanges() {
    var comparison =
        CompletableFuture.supplyAsync(() -> new FingerprintJoin(listTarget(), this::classify));
    passes.step(
        "reading the source", () -> index.scan((id, rows) -> comparison.join().add(id, rows)));
    comparison.join().end();
    if (log.isEndInDoubt()) {
      CopyFailures.require(
          changedIds == 0 && outdatedIds.all().findAny().isEmpty(), ImportLog.USED);
    }
    forEachChanged("checking", IDS_PER_CHECK, this::check);
    scan.findings().requireNoObstacles();
    CopyFailures.require(
        totals.ids() + changedIds > 0 || source.mayLackEntities(), CopyFailures.EMPTY);
  }

  /** Returns the ids of the target whose rows are known. The others are outdated. */
  private FingerprintTable listTarget() {
    var held = new FingerprintTable(scratch.table("held"));
    var copied = log.copied();
    target.forEachHead(
        (id, head) ->
            copied
                .get(id)
                .filter(rows -> rows.matches(head))
                .ifPresentOrElse(
                    rows -> held.put(id, rows), () -> outdatedIds.put(id, Fingerprint.NONE)));
    return held;
  }

  private void classify(Pair pair) {
    if (pair.wanted().equals(Fingerprint.NONE)) {
      outdatedIds.put(pair.id(), pair.kept());
    } else if (pair.wanted().equals(pair.kept())) {
      count(pair.kept());
    } else {
      scan.checkId(pair.id());
      schedule(pair, pair.kept());
      changedIds++;
    }
  }

  private Pair schedule(Pair pair, Fingerprint kept) {
    var scheduled = new Pair(pair.id(), kept, pair.wanted());
    changed.put(DiskTables.key(pair.id()), scheduled.encode());
    return scheduled;
  }

  /** Decides which rows of the target stay, and checks the rows that are to be copied. */
  private void check(List<Pair> pairs) {
    var byNovelty =
        pairs.stream()
            .collect(Collectors.partitioningBy(pair -> pair.kept().equals(Fingerprint.NONE)));
    var decided = new ArrayList<>(byNovelty.get(true));
    var partlyCopied = byNovelty.get(false);
    var keepsEvents = hasOnlyGainedRows(Part.EVENTS, partlyCopied);
    var keepsSnapshots = hasOnlyGainedRows(Part.SNAPSHOTS, partlyCopied);
    for (var pair : partlyCopied) {
      var kept = pair.kept();
      if (!keepsEvents.test(pair) || !kept.state().equals(pair.wanted().state())) {
        outdatedIds.put(pair.id(), kept);
        kept = Fingerprint.NONE;
      } else if (!keepsSnapshots.test(pair)) {
        outdatedSnapshots.put(pair.id(), kept);
        kept = new Fingerprint(kept.events(), Rows.NONE, kept.state());
      }
      decided.add(schedule(pair, kept));
    }
    for (var part : Part.values()) {
      index.check(part, missing(part, decided));
    }
  }

  private Predicate<Pair> hasOnlyGainedRows(Part part, List<Pair> pairs) {
    var added = new HashMap<String, Rows>();
    index.read(part, missing(part, pairs), (row, rows) -> added.merge(row.id(), rows, Rows::plus));
    return pair ->
        pair.kept()
            .of(part)
            .plus(added.getOrDefault(pair.id(), Rows.NONE))
            .equals(pair.wanted().of(part));
  }

  private static List<Range> missing(Part part, List<Pair> pairs) {
    return pairs.stream()
        .filter(pair -> !pair.kept().of(part).equals(pair.wanted().of(part)))
        .map(pair -> new Range(pair.id(), pair.kept().of(part).last(), pair.wanted().of(part)))
        .toList();
  }

  private void forEachChanged(String pass, int chunkIds, Consumer<List<Pair>> action) {
    passes.forEachChunk(
        pass,
        changedIds,
        changed.entries().map(Pair::decode),
        Pair::missingEvents,
        chunkIds,
        action);
  }

  /** The number of ids that have new or changed rows. */
  public long changedIds() {
    return changedIds;
  }

  /** Copies while the application may run, and leaves the target marked as unfinished. */
  public Totals copy() {
    return CopyFailures.explained(
        CopyFailures.INCOMPLETE,
        () -> {
          target.setMark(log.mark());
          if (log.copied().all().findAny().isPresent()) {
            // An interruption would leave these ids with unknown rows.
            changed.entries().map(Pair::decode).map(Pair::id).forEach(log.copied()::remove);
            outdatedIds.all().map(OfId::id).forEach(log.copied()::remove);
          }
          log.save(target, List.of());
          // All removals come first, because another id may have got the offset of a removed event.
          remove("removing changed ids", outdatedIds, target::purge);
          remove("removing old snapshots", outdatedSnapshots, target::deleteSnapshots);
          source.prepare(target);
          forEachChanged("copying", IDS_PER_WRITE, this::copy);
          return totals;
        });
  }

  private void remove(
      String pass, FingerprintTable ids, Function<String, CompletionStage<Done>> removal) {
    passes.forEachChunk(
        pass,
        ids.all().count(),
        ids.all(),
        old -> old.value().events().count(),
        IDS_PER_WRITE,
        chunk -> Stages.all(chunk.stream().map(OfId::id).map(removal).toList()).join());
  }

  /** Records the rows that were really read, so the next run notices what has changed meanwhile. */
  private void copy(List<Pair> pairs) {
    var copied = new HashMap<String, Fingerprint>();
    pairs.forEach(pair -> copied.put(pair.id(), pair.kept()));
    for (var part : Part.values()) {
      var batch = new RowBatch(target);
      index.read(
          part,
          missing(part, pairs),
          (row, rows) -> {
            var before = copied.get(row.id());
            var isGap = row.item() instanceof Item.Deletion && before.events().count() > 0;
            if (!isGap) {
              batch.add(scan.rules().renamed(row));
            }
            copied.put(row.id(), before.plus(part, rows));
          });
      batch.flush();
    }
    log.copied().putAll(copied);
    copied.values().forEach(this::count);
    if (pairs.stream().anyMatch(pair -> !copied.get(pair.id()).equals(pair.wanted()))) {
      hasSourceMoved = true;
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
  public Totals finish() {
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

  private void requireEqual() {
    var foreign = "Another process has changed the target during the copy.";
    var copied = log.copied();
    var ids = new AtomicLong();
    CopyFailures.require(!hasSourceMoved, CopyFailures.MOVED);
    target.forEachHead(
        (id, head) -> {
          CopyFailures.require(copied.get(id).filter(it -> it.matches(head)).isPresent(), foreign);
          ids.incrementAndGet();
        });
    CopyFailures.require(index.isAtRest(), CopyFailures.MOVED);
    CopyFailures.require(
        ids.get() == totals.ids() && target.mark().equals(Optional.of(log.mark())), foreign);
  }

  /** See {@link Source#continuation}. */
  public String continuation() {
    return source.continuation(scan);
  }

  @Override
  public void close() {
    try (scratch) {
      log.store().close();
    }
  }
}
