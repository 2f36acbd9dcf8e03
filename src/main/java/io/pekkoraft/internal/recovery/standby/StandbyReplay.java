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
 * Brings the data of one node to a cut of the archive, in steps.
 *
 * <p>Normally it applies the next segment to the <em>current</em> data. If the archive does not
 * continue that, because it has a gap or has expired, it loads a base backup as the <em>next</em>
 * data. The current data stays until the next has caught up, because a large base takes hours, and
 * the archive may be lost meanwhile. The first load works in the same way.
 *
 * <p>The methods block. Not thread-safe.
 */
final class StandbyReplay implements AutoCloseable {
  private static final String CURRENT = "current";
  private static final String NEXT = "next";
  private static final Duration FLUSH_INTERVAL = Duration.ofMinutes(1);

  /** A base backup that has led nowhere is not downloaded again before that. */
  private static final Duration BASE_PAUSE = Duration.ofHours(1);

  private final StoreFiles files;
  private final Path directory;
  private final RestoreSource tail;

  /** The way to the end of a restore; empty for a standby that follows the archive. */
  private final Optional<RestoreSource.Route> route;

  private final StandbyData.Groups groups;
  private final StandbyErasure erasure;
  private final Stopwatch sinceFlush;
  private final SystemClock clock;

  /** When each base backup was begun, by its folder. */
  private final Map<String, Stopwatch> triedBases = new HashMap<>();

  private Optional<StandbyData> current;
  private Optional<StandbyData> next;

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

  /** Data of other groups is from a standby that has been replaced. */
  private Optional<StandbyData> open(String name) {
    var found = StandbyData.open(files, directory.resolve(name));
    found.filter(it -> !it.groups().equals(groups)).ifPresent(StandbyData::delete);
    return found.filter(it -> it.groups().equals(groups));
  }

  /** The data that could be promoted as it is. */
  Optional<StandbyData> consistent() {
    return current.filter(StandbyData::isConsistent);
  }

  boolean isLoading() {
    return current.isEmpty() || next.isPresent();
  }

  /**
   * @param isFinal whether the goal is the cut of the new cluster, beyond which no write may lie
   */
  boolean hasReached(ArchiveCut goal, boolean isFinal) {
    return current
        .filter(it -> it.cut().endsLike(goal) && !(isFinal && it.isBeyond(goal)))
        .isPresent();
  }

  /**
   * Loads one group of a base backup, or applies one segment.
   *
   * @throws BackupException if the archive can't be read, or does not lead to the goal
   */
  void advance(ArchiveCut goal, boolean isFinal, Consumer<BackupProgress> progress) {
    var data = next.or(() -> current).filter(it -> !(isFinal && it.isBeyond(goal)));
    if (data.isEmpty()) {
      beginAgain(goal, 0, () -> noBase("has no usable base backup that leads to " + goal.time()));
    } else if (!data.get().isFilled()) {
      fill(data.get(), progress);
    } else if (next.isPresent() && data.get().cut().endsLike(goal)) {
      switchToNext();
    } else {
      applyNext(data.get(), goal, progress);
    }
  }

  private void fill(StandbyData data, Consumer<BackupProgress> progress) {
    try {
      data.fillNext(
          tail,
          part -> progress.accept(route.map(it -> it.withinBase(part.fraction())).orElse(part)));
    } catch (BackupException e) {
      if (e.reason() == BackupException.Reason.DAMAGED) { // Or it has expired.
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
      // The segment may yet appear in a replicated bucket, and an older base would need it too.
      beginAgain(goal, data.cut().segment() + 2, () -> e);
      return;
    }
    if (step.isPresent()) {
      data.apply(step.get(), goal);
      var archivedBytes = step.get().archivedBytes();
      route.ifPresent(it -> progress.accept(it.afterSegment(archivedBytes)));
    } else {
      discardIfOverdue(data);
      var problem = "does not continue the data of " + data.cut().time();
      beginAgain(goal, 0, () -> noBase(problem + ", and has no usable base backup after that"));
    }
  }

  private static BackupException noBase(String problem) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "The archive "
            + problem
            + ". A running cluster takes a new one after a gap; see `pekko-raft ctl status`, and"
            + " `pekko-raft ctl request-base`.");
  }

  private void beginAgain(ArchiveCut goal, long firstSegment, Supplier<BackupException> otherwise) {
    triedBases.values().removeIf(since -> since.hasPassed(BASE_PAUSE));
    Predicate<String> isUntried = folder -> !triedBases.containsKey(folder);
    // The base backup of the route comes first. A later one may have the same offset, but be the
    // damaged one that the operator avoids by choosing this time.
    var base =
        route
            .flatMap(it -> tail.baseFor(goal, firstSegment, isUntried.and(it.base()::equals)))
            .or(() -> tail.baseFor(goal, firstSegment, isUntried))
            .orElseThrow(otherwise);
    triedBases.put(base.folder(), new Stopwatch(clock));
    discardNext();
    next = Optional.of(StandbyData.begin(files, directory.resolve(NEXT), groups, base));
  }

  /** After a crash in between, the next data is complete, and this is repeated. */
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

  /** Removes deleted data whose deadline is near. It opens all databases, but needs no archive. */
  void eraseIfDue() {
    if (next.isPresent()) {
      current.ifPresent(this::discardIfOverdue);
    }
    erasure.advance(stores());
  }

  /**
   * Advances the removal of the data that {@code ctl erase} has removed from the cluster. Only a
   * rewrite that begins after the deletions are applied removes that data. The next data is left
   * alone until it has become the current one, because it is never promoted before.
   *
   * @param segment the newest segment when that command ran
   * @param isFinal whether the data has reached the cut of the new cluster
   * @return whether the current data no longer has the erased data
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

  /** All open databases, of the current and the next data. */
  List<NewStore> stores() {
    return all().flatMap(data -> data.stores().stream()).toList();
  }

  /** Data that the archive does not continue never learns of the later deletions. */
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

  /** Whether the archive, as of its last refresh, leads at least to the current data. */
  boolean canLoadAgain() {
    var end = tail.end();
    return current.filter(it -> it.cut().offset() > end.offset()).isEmpty()
        && tail.baseFor(end, 0, folder -> true).isPresent();
  }

  /** After damage on this node's disk. */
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

  /** Writes since the last {@link #flush} may be lost. */
  @Override
  public void close() {
    all().forEach(StandbyData::close);
  }
}
