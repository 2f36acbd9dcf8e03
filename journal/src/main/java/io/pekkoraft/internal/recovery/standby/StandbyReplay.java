package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.archive.ArchiveCut;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Advances the databases of one {@link Standby} node, step by step, to a <em>cut</em> of the
 * archive. The archive is the continuous backup, which consists of base backups and of numbered
 * segments with the later writes. A cut is the state of the event store at one position in the
 * archive. A standby keeps restoring the archive until an operator <em>promotes</em> it to a new
 * cluster that replaces the archived cluster. An ordinary <em>restore</em> also uses this class,
 * and works like a standby whose last cut is fixed from the start.
 *
 * <p>The node has up to two sets of databases, each a {@link StandbyData}. Normally, a step applies
 * the next segment to the <em>current</em> data. Sometimes the archive lacks the writes that follow
 * the current data, for example because they were never archived or their segments have expired. A
 * base backup is then loaded as the <em>next</em> data. The current data is normally kept until the
 * next data has caught up, because loading a large base backup takes hours and the archive may be
 * lost in the meantime ({@link #discardIfOverdue} describes an exception). The initial load works
 * in the same way, except that there is no current data yet. If the next data does not gain on the
 * end of the archive, it replaces the current data while it is still behind ({@link
 * CatchUpRounds}).
 *
 * <p>The methods block. This class is not thread-safe.
 */
final class StandbyReplay implements AutoCloseable {
  private static final String CURRENT = "current";
  private static final String NEXT = "next";
  private static final Duration FLUSH_INTERVAL = Duration.ofMinutes(1);

  /**
   * How long the node normally waits before it again downloads a base backup that did not lead to
   * the requested cut.
   */
  private static final Duration BASE_PAUSE = Duration.ofHours(1);

  private final StoreFiles files;
  private final Path directory;
  private final RestoreSource tail;

  /**
   * The plan of an ordinary restore: the base backup from which it starts, and the number of bytes
   * to read, from which its progress is computed. Empty for a standby that follows the archive, and
   * for a restore that version 0.3.0 has planned.
   */
  private final Optional<RestoreSource.Route> route;

  private final StandbyData.Groups groups;
  private final StandbyErasure erasure;
  private final Stopwatch sinceFlush;
  private final SystemClock clock;

  /**
   * Maps the folder of a recently tried base backup to the time since this node started to load
   * that backup.
   */
  private final Map<String, Stopwatch> triedBases = new HashMap<>();

  private Optional<StandbyData> current;
  private Optional<StandbyData> next;
  private CatchUpRounds roundsOfNext = new CatchUpRounds();

  StandbyReplay(
      StoreFiles files,
      Path directory,
      RestoreSource tail,
      Optional<RestoreSource.Route> route,
      StandbyData.Groups groups,
      StandbyErasure erasure,
      SystemClock clock) {
    this.files = files;
    this.directory = directory;
    this.tail = tail;
    this.route = route;
    this.groups = groups;
    this.erasure = erasure;
    this.clock = clock;
    this.sinceFlush = new Stopwatch(clock);
    this.current = open(CURRENT);
    this.next = open(NEXT);
  }

  /**
   * Opens the data in the subdirectory {@code name}, if there is any. If that data has other event
   * groups (the Raft groups that store the entities) than this node must hold now, it is deleted
   * and the result is empty.
   */
  private Optional<StandbyData> open(String name) {
    var found = StandbyData.open(files, directory.resolve(name));
    found.filter(it -> !it.groups().equals(groups)).ifPresent(StandbyData::delete);
    return found.filter(it -> it.groups().equals(groups));
  }

  /**
   * Returns the current data if it is known to contain exactly the state at one cut, so that it
   * could be promoted as it is. Returns empty otherwise.
   */
  Optional<StandbyData> consistent() {
    return current.filter(StandbyData::isConsistent);
  }

  boolean isLoading() {
    return current.isEmpty() || next.isPresent();
  }

  /**
   * Returns true if the current data has reached {@code goal}.
   *
   * @param isFinal true if the goal is the cut with which the new cluster starts. In that case, the
   *     data must also contain no write beyond the goal
   */
  boolean hasReached(ArchiveCut goal, boolean isFinal) {
    return current
        .filter(it -> it.cut().endsLike(goal) && !(isFinal && it.isBeyond(goal)))
        .isPresent();
  }

  /**
   * Performs one step toward {@code goal}, such as loading one group of a base backup or applying
   * one segment.
   *
   * @throws BackupException if the archive cannot be read or does not lead to the goal
   */
  void advance(ArchiveCut goal, boolean isFinal, Consumer<BackupProgress> progress) {
    var data = next.or(() -> current).filter(it -> !(isFinal && it.isBeyond(goal)));
    if (data.isEmpty()) {
      beginAgain(goal, 0, () -> noBase("has no usable base backup that leads to " + goal.time()));
    } else if (!data.get().isFilled()) {
      fill(data.get(), progress);
    } else if (next.isPresent() && isLoaded(data.get(), goal, isFinal)) {
      switchToNext();
    } else {
      applyNext(data.get(), goal, progress);
    }
  }

  /** Returns true if the next data should replace the current data now. */
  private boolean isLoaded(StandbyData data, ArchiveCut goal, boolean isFinal) {
    var cut = data.cut();
    return cut.endsLike(goal)
        || !isFinal
            && roundsOfNext.hasStoppedGaining(cut.segment(), goal.segment())
            && data.isConsistent()
            && current.filter(it -> it.cut().offset() > cut.offset()).isEmpty();
  }

  private void fill(StandbyData data, Consumer<BackupProgress> progress) {
    try {
      data.fillNext(
          tail,
          part -> progress.accept(route.map(it -> it.withinBase(part.fraction())).orElse(part)));
    } catch (BackupException e) {
      // Abandon the base backup if it is corrupt or has expired.
      if (e.reason() == BackupException.Reason.DAMAGED) {
        discardNext();
      }
      throw route.isPresent() ? tail.explain(e, data.base()) : e;
    }
  }

  private void applyNext(StandbyData data, ArchiveCut goal, Consumer<BackupProgress> progress) {
    Optional<ArchiveTail.Step> step;
    try {
      step = tail.next(data.cut(), goal);
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      discardIfOverdue(data);
      // The next segment is missing or corrupt. If the data's cut is at segment N, the next segment
      // is normally N + 1. Switch only to a base backup that starts at segment N + 2 or later,
      // because an older base backup would need segment N + 1 too. If there is no such backup to
      // try, fail this step and keep the data (unless it was discarded above). The segment may
      // still appear, for example if this node reads a delayed replica of the archive's bucket.
      beginAgain(goal, data.cut().segment() + 2, () -> e);
      return;
    }
    if (step.isPresent()) {
      data.apply(step.get(), goal);
      var archivedBytes = step.get().archivedBytes();
      route.ifPresent(it -> progress.accept(it.afterSegment(archivedBytes)));
    } else {
      discardIfOverdue(data);
      var problem =
          "does not contain the writes that follow the data restored up to " + data.cut().time();
      beginAgain(
          goal, 0, () -> noBase(problem + ", and has no usable base backup after that time"));
    }
  }

  private static BackupException noBase(String problem) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "The archive "
            + problem
            + ". A running cluster takes a new base backup after a gap in its archive. Check the"
            + " archive with `pekko-raft ctl status`, or request a base backup with `pekko-raft ctl"
            + " request-base`.");
  }

  private void beginAgain(ArchiveCut goal, long firstSegment, Supplier<BackupException> otherwise) {
    triedBases.values().removeIf(since -> since.hasPassed(BASE_PAUSE));
    Predicate<String> isUntried = folder -> !triedBases.containsKey(folder);
    // Prefer the base backup that was planned for the restore. A later base backup may also lead to
    // the goal if nothing was written between the goal and that backup. However, the operator may
    // have chosen a goal before that backup precisely because the backup is corrupt.
    var base =
        route
            .flatMap(it -> tail.baseFor(goal, firstSegment, isUntried.and(it.base()::equals)))
            .or(() -> tail.baseFor(goal, firstSegment, isUntried))
            .orElseThrow(otherwise);
    triedBases.put(base.folder(), new Stopwatch(clock));
    discardNext();
    next = Optional.of(StandbyData.begin(files, directory.resolve(NEXT), groups, base));
    roundsOfNext = new CatchUpRounds();
  }

  /**
   * Replaces the current data with the next data. If the process crashes before the rename, the
   * next data is still complete, and the switch is repeated after the restart.
   */
  private void switchToNext() {
    next.orElseThrow().flush();
    next.get().close();
    next = Optional.empty();
    discardCurrent();
    files.rename(directory.resolve(NEXT), directory.resolve(CURRENT));
    files.sync(directory);
    current = open(CURRENT);
    triedBases.clear();
  }

  void flushIfDue() {
    if (sinceFlush.hasPassed(FLUSH_INTERVAL)) {
      sinceFlush.restart();
      flush();
    }
  }

  /**
   * Removes deleted records from this node's database files when the deadline for that removal
   * approaches; see {@link StandbyErasure}. This method opens the databases (see {@link #stores}),
   * but does not access the archive.
   */
  void eraseIfDue() {
    if (next.isPresent()) {
      current.ifPresent(this::discardIfOverdue);
    }
    erasure.advance(stores());
  }

  /**
   * Performs one step in repeating a {@code ctl erase} on this node. That command has made the
   * archived cluster remove deleted records from its database files, and this node must remove them
   * from its own files too. The node does not finish a promotion until it has done so, unless the
   * promotion accepts a possible loss of data.
   *
   * <p>The node must first apply the deletions, and then rewrite its database files without the
   * deleted records. Only a segment after {@code segment} is known to be newer than the command.
   * The rewrite therefore starts when the node has applied such a segment, or when {@code isFinal}
   * is true.
   *
   * <p>This method requests the rewrite only for the current data, because only the current data
   * can be promoted.
   *
   * @param segment an upper bound for the number of the newest archive segment at the time when
   *     {@code ctl erase} ran
   * @param isFinal true if the current data has reached the cut with which the new cluster starts
   * @return true if the current data is {@linkplain #consistent consistent} and is known to no
   *     longer contain the erased records
   */
  boolean erase(long segment, boolean isFinal) {
    var data = consistent().orElse(null);
    if (data == null || data.hasErased(segment)) {
      return data != null;
    }
    var applied = data.cut().segment();
    if (!erasure.hasRequest() && (isFinal || applied > segment)) {
      erasure.request(data.stores(), () -> data.onRewritten(applied));
    }
    erasure.advance(stores());
    return data.hasErased(segment)
        || isFinal && data.stores().stream().noneMatch(StandbyErasure::hasDeletions);
  }

  /**
   * Returns the databases of both the current and the next data, and opens them if necessary. Data
   * whose base backup is still being loaded is omitted.
   */
  List<NewStore> stores() {
    return all().flatMap(data -> data.stores().stream()).toList();
  }

  /**
   * Deletes {@code data} if its cut is older than the erasure deadline (the time within which
   * deleted records must be removed from the files). This method is called if {@code data} cannot
   * be advanced, for example because the archive lacks the writes that follow it. Such data does
   * not receive later deletions, so it could contain records that must already have been erased.
   */
  private void discardIfOverdue(StandbyData data) {
    if (!erasure.isOverdue(data.cut().time())) {
      return;
    }
    if (next.equals(Optional.of(data))) {
      discardNext();
    } else {
      discardCurrent();
    }
  }

  /**
   * Returns true if the archive lists a base backup that leads to its end, and the state at that
   * end is at least as new as the current data. The method considers the archive as of the last
   * call of {@link RestoreSource#refresh}.
   */
  boolean canLoadAgain() {
    var end = tail.end();
    return current.filter(it -> it.cut().offset() > end.offset()).isEmpty()
        && tail.baseFor(end, 0, folder -> true).isPresent();
  }

  /**
   * Deletes the current and the next data, so that loading starts again from a base backup. This
   * method is called after corruption has been found on this node's disk.
   */
  void discardAll() {
    discardNext();
    discardCurrent();
    triedBases.clear();
  }

  private void discardCurrent() {
    current.ifPresent(StandbyData::delete);
    current = Optional.empty();
  }

  void discardNext() {
    next.ifPresent(StandbyData::delete);
    next = Optional.empty();
  }

  private Stream<StandbyData> all() {
    return Stream.concat(current.stream(), next.stream());
  }

  void flush() {
    all().forEach(StandbyData::flush);
  }

  /** Closes all databases. Writes since the last {@link #flush} may be lost. */
  @Override
  public void close() {
    all().forEach(StandbyData::close);
  }
}
