package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.recovery.backup.BackupSource;
import io.pekkoraft.internal.recovery.backup.MachineCopies;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.LogEnd;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * Adds a set to the {@link ArchivedMachines} when a machine group has changed, at most once per
 * {@code archive.machine-interval}. A new generation gets one at once, and so does a new or deleted
 * group. A failed upload is repeated in the next run. It is a job of its own, because a base backup
 * may take hours. A run fails as long as the archive lacks a current snapshot of a group.
 *
 * <p>A set has the snapshots of only those groups that have changed since their last upload. For
 * each other group, it names the earlier set that has the snapshot. Otherwise the renewals of one
 * lock would make the archiver upload an idle machine of 300 MB every 5 minutes.
 *
 * <p>All later sets depend on that one file. So the job reads the snapshots of the unchanged groups
 * once a day and for {@link #storeNow}, and uploads a group again if its file is damaged or lost.
 *
 * <p>Only these runs upload an idle group because it has pending timers. A restored timer waits for
 * the rest of the delay that its snapshot has, so it fires late by the age of that snapshot.
 */
final class MachineSnapshotTask implements BackgroundJob {
  private final ArchivedMachines archived;
  private final MachineSetUploader uploader;
  private final Archiver archiver;
  private final MachineSnapshots snapshots;
  private final Duration interval;
  private final Duration verificationInterval;
  private final Archiver.Environment environment;
  private final RetrySchedule schedule;
  private final Executor threads;
  private final IntConsumer throttle;

  /** The generation that this node wrote in the last run; empty if it was not the archiver. */
  private Optional<ArchiveGeneration> generation = Optional.empty();

  /** The newest set in that generation. */
  private StoredSet newest = StoredSet.NONE;

  /** When the groups were last compared with that set. */
  private long checkedAtNanos;

  /** When the snapshots of that set were last compared with their checksums. */
  private long verifiedAtNanos;

  /** Whether the current run does that. */
  private boolean isVerifying;

  /** Present while the job compares the groups with that set, or stores the next one. */
  private Optional<CompletableFuture<StoredSet>> storing = Optional.empty();

  /** The results of {@link #storeNow} that need a run which has not begun yet. */
  private final List<CompletableFuture<Optional<String>>> awaitingNextRun = new ArrayList<>();

  /** Those that the current run serves. */
  private final List<CompletableFuture<Optional<String>>> awaitingThisRun = new ArrayList<>();

  /**
   * @param lastIndexes the last index in the snapshot of each group; empty if it is missing
   * @param snapshotFolders for each group that is not missing, the set that has its snapshot
   * @param problem why the set lacks a group
   */
  private record StoredSet(
      Optional<String> folder,
      SortedMap<String, Optional<LogIndex>> lastIndexes,
      Map<String, String> snapshotFolders,
      Optional<String> problem) {
    static final StoredSet NONE =
        new StoredSet(Optional.empty(), Collections.emptySortedMap(), Map.of(), Optional.empty());

    /** Whether this set has a snapshot with the current state of a group. */
    boolean covers(String group, Optional<LogEnd> current) {
      var snapshot = lastIndexes.getOrDefault(group, Optional.empty());
      return snapshot.isPresent()
          && current.isPresent()
          && current.get().isCoveredBy(snapshot.get());
    }
  }

  /**
   * @param threads verify and upload the snapshots, which blocks
   * @param throttle gets the size of each chunk there, and may pause or throw
   */
  MachineSnapshotTask(
      Archive archive,
      Archiver archiver,
      MachineSnapshots snapshots,
      ArchiveSettings settings,
      Archiver.Environment environment,
      RetrySchedule schedule,
      Executor threads,
      IntConsumer throttle) {
    this.archived = new ArchivedMachines(archive);
    this.uploader = new MachineSetUploader(archive);
    this.archiver = archiver;
    this.snapshots = snapshots;
    this.interval = settings.machineInterval();
    this.verificationInterval = ArchiveScrub.shortPassInterval(settings);
    this.environment = environment;
    this.schedule = schedule;
    this.threads = threads;
    this.throttle = throttle;
  }

  @Override
  public Next step() {
    try {
      if (storing.isPresent()) {
        return Next.withResultOf(storing.get(), this::onStored);
      }
      return schedule.beginIfDue() ? beginRun() : schedule.nextRun();
    } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
      awaitingThisRun.forEach(result -> result.completeExceptionally(e));
      return endRun(Optional.<Throwable>of(e).filter(it -> !(it instanceof CancellationException)));
    }
  }

  private Next beginRun() {
    awaitingThisRun.addAll(awaitingNextRun);
    awaitingNextRun.clear();
    var current = archiver.catalogIfWriting().map(ArchiveCatalog::generation);
    if (!current.equals(generation)) {
      generation = current;
      newest = StoredSet.NONE;
    }
    var own =
        current.orElseThrow(() -> new CancellationException("This node is not the archiver."));
    var groups = Set.copyOf(snapshots.groups());
    var isLate = environment.nanoTime().getAsLong() - checkedAtNanos >= interval.toNanos();
    if (groups.equals(newest.lastIndexes().keySet()) && !isLate && awaitingThisRun.isEmpty()) {
      return endRunWithNewest();
    }
    var before = newest;
    var sinceVerified = environment.nanoTime().getAsLong() - verifiedAtNanos;
    var verifies =
        before.folder().isEmpty()
            || sinceVerified >= verificationInterval.toNanos()
            || !awaitingThisRun.isEmpty();
    isVerifying = verifies;
    var began = now();
    storing =
        Optional.of(
            snapshots
                .logEnds(/* countsElapsedTime= */ verifies)
                .thenComposeAsync(
                    ends -> storeIfChanged(own, before, began, ends, verifies), threads));
    return Next.when(storing.get());
  }

  /** Runs on another thread, and changes no field. */
  private CompletableFuture<StoredSet> storeIfChanged(
      ArchiveGeneration own,
      StoredSet before,
      Instant began,
      Map<String, Optional<LogEnd>> current,
      boolean verifies) {
    var unchanged = new TreeMap<>(before.snapshotFolders());
    unchanged
        .keySet()
        .removeIf(group -> !before.covers(group, current.getOrDefault(group, Optional.empty())));
    if (verifies) {
      unchanged.entrySet().removeIf(it -> !archived.hasIntactSnapshot(it.getValue(), it.getKey()));
    }
    Predicate<String> isStillMissing =
        group -> current.get(group).isEmpty() && before.lastIndexes().get(group).isEmpty();
    if (current.keySet().equals(before.lastIndexes().keySet())
        && current.keySet().stream().allMatch(isStillMissing.or(unchanged::containsKey))
        && (!verifies || before.folder().stream().allMatch(archived::isReadable))) {
      return CompletableFuture.completedFuture(before);
    }
    return snapshots
        .groupsNow()
        .thenCompose(
            groups -> {
              unchanged.keySet().retainAll(groups);
              var changed = groups.stream().filter(group -> !unchanged.containsKey(group)).toList();
              return snapshots.copy(
                  changed,
                  BackupSource.ARCHIVE_PATIENCE,
                  () -> archiver.catalogIfWriting().isEmpty());
            })
        .thenApplyAsync(copies -> store(own, before, began, copies, unchanged), threads);
  }

  /** Runs on another thread, and changes no field. */
  private StoredSet store(
      ArchiveGeneration own,
      StoredSet before,
      Instant began,
      MachineCopies copies,
      Map<String, String> unchanged) {
    try (copies) {
      var ended = now().plusMillis(1);
      var latest = archiver.requireWriting(own);
      var folder =
          uploader.store(latest, copies.files(latest.format(), began, ended, unchanged), throttle);
      var lastIndexes = copies.lastIndexes();
      var folders = new TreeMap<>(unchanged);
      lastIndexes.forEach((group, index) -> index.ifPresent(copied -> folders.put(group, folder)));
      unchanged.keySet().forEach(group -> lastIndexes.put(group, before.lastIndexes().get(group)));
      return new StoredSet(Optional.of(folder), lastIndexes, folders, copies.problem());
    }
  }

  private Instant now() {
    return Instant.ofEpochMilli(environment.clock().baselineMicros() / 1000);
  }

  private Next onStored(StoredSet set) {
    newest = set;
    checkedAtNanos = environment.nanoTime().getAsLong();
    if (isVerifying) {
      verifiedAtNanos = checkedAtNanos;
    }
    return endRunWithNewest();
  }

  private Next endRunWithNewest() {
    if (newest.problem().isPresent()) {
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The archive lacks a current snapshot of a machine group. " + newest.problem().get());
    }
    awaitingThisRun.forEach(result -> result.complete(newest.folder()));
    return endRun(Optional.empty());
  }

  private Next endRun(Optional<Throwable> failure) {
    awaitingThisRun.clear();
    storing = Optional.empty();
    return schedule.end(failure);
  }

  /**
   * Makes sure that the newest set is intact, and has all commands that were committed before this
   * call. Call it between two steps.
   *
   * @return the folder of that set; empty if none was needed, because there is no machine group. It
   *     fails if the set lacks a group, or if this node is not the archiver
   */
  CompletableFuture<Optional<String>> storeNow() {
    var result = new CompletableFuture<Optional<String>>();
    awaitingNextRun.add(result);
    schedule.hurry();
    return result;
  }
}
