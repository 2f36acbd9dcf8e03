package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import io.pekkoraft.internal.recovery.backup.SavedSnapshots;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Reads an archive while it grows, for a standby or a restore.
 *
 * <p>The planner takes one {@link BackupChain} from the catalog. A standby outlives its chain: its
 * base backup expires after two weeks, and a segment may get lost after it was applied. So this
 * class asks only whether the next segment continues the running hashes of an {@link ArchiveCut}.
 *
 * <p>The methods block, and throw a {@link BackupException}. Not thread-safe.
 */
public final class ArchiveTail implements RestoreSource {
  /** Only a whole search finds the segments after a lost one, or notices an emptied location. */
  private static final int LOOKS_PER_SEARCH = 30;

  private final Archive archive;
  private RestorePlanner planner;
  private ReadAhead segments;
  private int looksUntilSearch;

  /** A base backup, and the cut that its data has. */
  public record Base(String folder, ArchiveCut cut) {}

  /**
   * The writes of one segment, which lead to a cut.
   *
   * @param archivedBytes the size of all segments that the archive has received up to this one
   */
  public record Step(ArchiveCut cut, ArchiveSegment segment, long archivedBytes) {

    /** Passes on the changes of each group that has any. */
    public void apply(BiConsumer<Integer, Mutations> receiver) {
      segment.applyThrough(cut.offset(), /* withParts= */ true, receiver);
    }
  }

  /** Call {@link #refresh} first. */
  public ArchiveTail(Archive archive) {
    this.archive = archive;
  }

  /** Finds the newest segment. That takes two requests if there is no new one. */
  @Override
  public void refresh() {
    var looks = looksUntilSearch;
    looksUntilSearch = 0; // After a failure, too.
    if (looks > 0 && findsEndNearby()) {
      looksUntilSearch = looks - 1;
    } else {
      use(archive.planner());
      looksUntilSearch = LOOKS_PER_SEARCH;
    }
  }

  private boolean findsEndNearby() {
    var known = catalog().segmentId();
    var next = known.generation().segment(known.ordinal() + 1);
    if (archive.hasBegun(known.generation().number() + 1)) {
      return false;
    } else if (!archive.has(next)) {
      return true;
    } else if (archive.has(known.generation().segment(known.ordinal() + 2))) {
      return false;
    }
    var stored = RestorePlanner.withRepairedObjects(archive, archive.catalog(next));
    use(new RestorePlanner(archive, stored));
    return true;
  }

  private void use(RestorePlanner found) {
    segments = new ReadAhead(found, found.catalog().end().segment());
    planner = found;
  }

  private ArchiveCatalog catalog() {
    return planner.catalog();
  }

  @Override
  public ObjectStore store() {
    return archive.store();
  }

  @Override
  public long clusterId() {
    return catalog().clusterId();
  }

  @Override
  public ArchiveCut end() {
    return ArchiveCut.endOf(catalog());
  }

  // Following.

  @Override
  public Optional<Step> next(ArchiveCut from, ArchiveCut goal) {
    var number = Math.min(segmentAfter(from), goal.segment());
    var stored = segments.read(number);
    var end = number == goal.segment() ? goal : ArchiveCut.endOf(stored.catalog());
    return stored
        .segment()
        .after(from.positions())
        .map(
            rest ->
                new Step(end.with(rest.positionsAt(end.offset())), rest, stored.catalog().bytes()));
  }

  /**
   * A new archiver may not have seen the last segments of the deposed one, and then uses their
   * numbers again. So a later generation is read from its first segment.
   */
  private long segmentAfter(ArchiveCut cut) {
    var next = Math.max(cut.segment() + 1, catalog().firstSegment());
    return catalog().generations().stream()
        .filter(start -> start.generation().number() > cut.generation().number())
        .map(ArchiveCatalog.GenerationStart::firstSegment)
        .reduce(next, Math::min);
  }

  @Override
  public Optional<Base> baseFor(ArchiveCut goal, long firstSegment, Predicate<String> isUsable) {
    return planner
        .newestOf(
            chain ->
                chain.hasOffset(goal.offset())
                    && chain.base().startSegment() >= firstSegment
                    && chain.base().startSegment() <= goal.segment()
                    && goal.segment() <= chain.last().segment()
                    && isUsable.test(chain.base().folder()))
        .map(chain -> new Base(chain.base().folder(), cutOf(chain.base())));
  }

  private ArchiveCut cutOf(BaseBackup base) {
    var before = base.startSegment() - 1;
    return new ArchiveCut(
        new ArchivePosition(before, base.offset(), base.time().toEpochMilli()),
        catalog().generationOf(before).generation(),
        catalog().format(),
        archive.base(base).positions());
  }

  @Override
  public BackupException explain(BackupException error, String folder) {
    return planner
        .newestOf(chain -> chain.base().folder().equals(folder))
        .map(chain -> planner.ofBase(error, chain.base()))
        .orElse(error);
  }

  @Override
  public BackupDirectory open(String folder) {
    return new BackupDirectory(archive.store(), folder);
  }

  /** Changes whenever the {@link #newest} snapshots may have, and costs no download. */
  public String snapshotsVersion() {
    var generation = catalog().generation();
    return new ArchivedMachines(archive).newestComplete(generation).orElse(generation.folder())
        + catalog().chains().stream().map(chain -> chain.base().folder()).toList();
  }

  // Choosing the state of a new cluster.

  /** The newest base backup, which shows the shape of the archived cluster. */
  public BackupDirectory newestBase() {
    return toNewest().base();
  }

  @Override
  public Selection select(RestorePoint point) {
    var plan = planner.to(point);
    var found = stateOf(plan, plan.machines());
    var cut = found.cut();
    var format = Math.max(cut.format(), plan.base().format());
    var state =
        new ArchivedState(
            new ArchiveCut(cut.end(), cut.generation(), format, cut.positions()),
            found.snapshots());
    var base = plan.base().info();
    var info =
        new BackupInfoValue(
            base.id(),
            plan.time(),
            base.bytes() + plan.bytes(),
            base.location(),
            plan.groups(),
            base.plainGroups(),
            List.copyOf(state.snapshots().machines().keySet()));
    return new Selection(state, plan.route(), plan.base(), info);
  }

  /** The newest state that a base backup leads to. If the archive ends in a gap, that is before. */
  public ArchivedState newest() {
    var plan = toNewest();
    return stateOf(plan, plan.machines());
  }

  /**
   * Like {@link #newest}, but fails unless it has all that a stopped cluster has acknowledged. No
   * older snapshot stands in for a damaged one.
   */
  public ArchivedState after(FinalSegment stop) {
    var plan = toNewest();
    if (plan.end().segment() < stop.segment()
        || !catalog().objectOf(stop.segment()).equals(stop.object())) {
      throw archive.damaged("no base backup leads to its final segment, " + stop.object());
    }
    var machines = new SavedMachines();
    if (stop.machines().isPresent() && !machines.offerIfIntact(open(stop.machines().get()))) {
      throw archive.damaged(stop.machines().get() + " lacks the snapshot of " + machines.missing());
    }
    return stateOf(plan, machines);
  }

  private RollForward toNewest() {
    var last = catalog().chains().stream().mapToLong(it -> it.last().segment()).max().orElseThrow();
    var chain = planner.newestOf(it -> it.last().segment() == last).orElseThrow();
    return new RollForward(planner, chain.base(), chain.last());
  }

  private ArchivedState stateOf(RollForward plan, SavedMachines machines) {
    var stored = planner.read(plan.end().segment());
    var offset = stored.segment().boundaryAtOrAfter(plan.end().offset());
    var cut =
        new ArchiveCut(
            new ArchivePosition(plan.end().segment(), offset, plan.time().toEpochMilli()),
            stored.catalog().generation(),
            stored.catalog().format(),
            // A base backup may be ahead of the segment by batches that have no offset.
            ArchiveCut.laterOf(stored.segment().positionsAt(offset), plan.positions()));
    return new ArchivedState(cut, SavedSnapshots.of(machines, plan.base()));
  }
}
