package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.SavedEventGroups;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import io.pekkoraft.internal.recovery.backup.SavedSnapshots;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.replica.Mutations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Reads an archive (the continuous backup) while the archive grows. The archive grows by
 * <em>segments</em>, each of which is an uploaded object with the writes since the previous
 * segment. This class is used by restores and by a standby, which is a copy of the data that keeps
 * applying new segments so that it can take over from the cluster.
 *
 * <p>A {@link RestorePlanner} selects one {@link BackupChain}, that is, a base backup (a full
 * backup) and the unbroken sequence of segments after it. A standby can outlive such a chain: the
 * chain's base backup eventually expires, and a segment may be lost after the standby has applied
 * it. To advance, this class therefore checks only that the next segment continues the state that
 * the restore or standby has reached. An {@link ArchiveCut} describes that state.
 *
 * <p>A cut has an <em>offset</em>, which is a place in the order of all writes to the event store.
 * It also has a <em>position</em> for each event group (Raft group of the event store): the number
 * of the group's last batch of writes, and a running hash over its batches. The check compares the
 * cut's hashes with those of the segment.
 *
 * <p>The methods block, and throw a {@link BackupException} on failure. This class is not
 * thread-safe.
 */
public final class ArchiveTail implements RestoreSource {
  /**
   * The maximum number of quick checks between two full searches of the archive. A quick check
   * looks by name for the next segment and for the next {@link ArchiveGeneration}, whereas a full
   * search is a {@link NewestSegment#search}. Only a full search finds the segments that follow a
   * lost segment, or detects that the archive's objects have all been deleted.
   */
  private static final int LOOKS_PER_SEARCH = 30;

  private final Archive archive;
  private RestorePlanner planner;
  private ReadAhead segments;
  private int looksUntilSearch;

  /** The folder of a base backup, and the cut that describes the backup's data. */
  public record Base(String folder, ArchiveCut cut) {}

  /**
   * The writes of one segment, which advance a restore to {@code cut}.
   *
   * @param archivedBytes the total size of all segments that the archive has received, up to and
   *     including this segment
   */
  public record Step(ArchiveCut cut, ArchiveSegment segment, long archivedBytes) {

    /**
     * Passes the changes of this step to {@code receiver}, once for each event group that has
     * changes.
     */
    public void apply(BiConsumer<Integer, Mutations> receiver) {
      segment.applyThrough(cut.offset(), /* withParts= */ true, receiver);
    }
  }

  /**
   * Creates a reader for an archive. Call {@link #refresh} before any method that reads the
   * archive's content.
   */
  public ArchiveTail(Archive archive) {
    this.archive = archive;
  }

  /**
   * Finds the newest segment. If there is no new segment, this normally costs only two requests to
   * the object store.
   */
  @Override
  public void refresh() {
    var looks = looksUntilSearch;
    looksUntilSearch = 0; // If this call fails, the next call does a full search.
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

  /** Returns the cluster's {@code erase-within}, or empty if the archive does not record it. */
  public Optional<Duration> eraseWithin() {
    return Optional.ofNullable(planner)
        .flatMap(it -> it.catalog().eraseWithinMillis())
        .map(Duration::ofMillis);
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

  // Following the archive as it grows.

  @Override
  public Optional<Step> next(ArchiveCut from, ArchiveCut goal) {
    var number = Math.min(segmentAfter(from), goal.segment());
    var stored = segments.read(number);
    var end = number == goal.segment() ? goal : ArchiveCut.endOf(stored.catalog());
    return stored
        .segment()
        .after(from.positions())
        .map(rest ->
            new Step(end.with(rest.positionsAt(end.offset())), rest, stored.catalog().bytes()));
  }

  /**
   * Returns the number of the segment to read after {@code cut}. A new archiver (the node that
   * writes the archive) may not have seen the last segments of a deposed archiver, and then reuses
   * their numbers. A later {@link ArchiveGeneration} (the period of one archiver) is therefore
   * always read from its first segment.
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
        .newestOf(chain ->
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
        SavedEventGroups.positions(archive.base(base).positions()));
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

  /**
   * Returns a token that changes when the archive receives new snapshots of the application's state
   * machines (see {@link ArchivedMachines}). Computing the token does not download any object.
   */
  public String snapshotsVersion() {
    var generation = catalog().generation();
    return new ArchivedMachines(archive).newestComplete(generation).orElse(generation.folder())
        + catalog().chains().stream().map(chain -> chain.base().folder()).toList();
  }

  /**
   * Returns the snapshots that a restore to {@code cut} would use, or empty if no base backup leads
   * to that cut any more.
   */
  public Optional<SavedSnapshots> snapshotsAt(ArchiveCut cut) {
    return planner
        .newestOf(chain ->
            chain.hasOffset(cut.offset())
                && chain.base().startSegment() <= cut.segment() + 1
                && cut.segment() <= chain.last().segment())
        .map(chain -> new RollForward(planner, chain.base(), cut.end()))
        .map(plan -> SavedSnapshots.of(plan.machines(), plan.base()));
  }

  // Choosing the initial state of a new cluster.

  /**
   * Opens the base backup that leads to the newest restorable state. The backup shows which groups
   * the archived cluster has.
   */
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

  /**
   * Returns the newest state that can be restored from a base backup. If the archive has a gap (a
   * place where writes are missing) that no base backup follows yet, this is the state before the
   * gap.
   */
  public ArchivedState newest() {
    var plan = toNewest();
    return stateOf(plan, plan.machines());
  }

  /**
   * Returns the {@link #newest} state of a cluster that the command {@code ctl close} has closed
   * for writes. Throws unless that state includes all writes to the event store that the cluster
   * acknowledged before it was closed. Unlike {@link #newest}, this method does not fall back to an
   * older snapshot of a state machine if the snapshot named in the parameter {@code stop} is
   * damaged.
   *
   * @param stop the last segment with acknowledged writes, and the last state machine snapshots, as
   *     the cluster declared them when it was closed
   */
  public ArchivedState after(FinalSegment stop) {
    var plan = toNewest();
    if (plan.end().segment() < stop.segment()
        || !catalog().objectOf(stop.segment()).equals(stop.object())) {
      throw archive.damaged(
          "no base backup is followed by an unbroken sequence of segments up to the final segment, "
              + stop.object());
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
            // For each group, use the segment's position at this offset or the base backup's
            // position, whichever is later. The backup can be ahead even at the same offset,
            // because some batches have no offset.
            ArchiveCut.laterOf(stored.segment().positionsAt(offset), plan.positions()));
    return new ArchivedState(cut, SavedSnapshots.of(machines, plan.base()));
  }
}
