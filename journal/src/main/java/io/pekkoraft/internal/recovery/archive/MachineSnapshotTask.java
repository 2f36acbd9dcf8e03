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
 * A job that uploads snapshots of the machine groups to the backup archive. A machine group is a
 * Raft group that runs a state machine of the application (see {@code ClusterRaft}). The archive
 * continuously receives the writes of the event store, but not the commands of these groups. The
 * snapshots of one upload form a <em>set</em>; see {@link ArchivedMachines}. The job does its work
 * only on the archiver, the node that currently writes the archive. It is separate from the {@link
 * BackgroundTasks}, so that it need not wait for their full backup, which may take hours.
 *
 * <p>The job uploads a set when a machine group has changed, at most once per {@code
 * archive.machine-interval}. It does not wait for that interval when a new {@link
 * ArchiveGeneration} starts, when a group is created or deleted, or when {@link #storeNow} is
 * called. A failed upload is retried in the next run of the job, unless it was due only to a call
 * of {@link #storeNow}.
 *
 * <p>If a snapshot cannot be fetched from a group, for example because the group has no leader, the
 * set is uploaded without it. That group's snapshot is then <em>missing</em>. Runs are reported as
 * failed for as long as a snapshot is missing from the newest set.
 *
 * <p>Except for the first set of an archive generation, a set normally contains snapshots only of
 * the groups that have changed since their last upload. For every other group, it refers to the
 * earlier set that contains the snapshot. Otherwise, a small group that changes all the time would
 * make the archiver upload the snapshots of large, idle groups again in every interval.
 *
 * <p>Many later sets may thus depend on one old snapshot file. The job therefore verifies the
 * snapshots of the unchanged groups once a day and for each call to {@link #storeNow}, and uploads
 * a group's snapshot again if the file is corrupt or no longer exists.
 *
 * <p>A snapshot also records the remaining delay of each pending timer that the state machine has
 * started with a delay. That delay shrinks even in an idle group. If this always counted as a
 * change, the group's snapshot could be uploaded in every interval. It therefore counts as a change
 * only in the runs that verify the snapshots. After a restore, such a timer waits for the recorded
 * delay, so it fires late by the age of the snapshot.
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

  /**
   * The archive generation (a period in which one node is the archiver) that this node was writing
   * during the last run; empty if this node was not the archiver then.
   */
  private Optional<ArchiveGeneration> generation = Optional.empty();

  /** The newest snapshot set that has been uploaded in {@link #generation}. */
  private StoredSet newest = StoredSet.NONE;

  /**
   * The monotonic time at which the machine groups were last compared with the {@link #newest} set.
   */
  private long checkedAtNanos;

  /**
   * The monotonic time at which the snapshots of the {@link #newest} set were last verified against
   * their checksums.
   */
  private long verifiedAtNanos;

  /** True if the current run verifies the archived snapshots against their checksums. */
  private boolean isVerifying;

  /**
   * The pending result of the current run. Present while the job compares the groups with the
   * {@link #newest} set, or uploads the next set.
   */
  private Optional<CompletableFuture<StoredSet>> storing = Optional.empty();

  /**
   * The futures returned by {@link #storeNow} that are waiting for a run that has not started yet.
   */
  private final List<CompletableFuture<Optional<String>>> awaitingNextRun = new ArrayList<>();

  /** The futures returned by {@link #storeNow} that the current run will complete. */
  private final List<CompletableFuture<Optional<String>>> awaitingThisRun = new ArrayList<>();

  /**
   * Describes a snapshot set that has been uploaded.
   *
   * @param lastIndexes for each group, the last log index that its snapshot includes; empty if the
   *     group's snapshot is missing
   * @param snapshotFolders for each group whose snapshot is not missing, the folder of the set that
   *     contains the snapshot
   * @param problem the reason why snapshots are missing; empty if the set covers all groups
   */
  private record StoredSet(
      Optional<String> folder,
      SortedMap<String, Optional<LogIndex>> lastIndexes,
      Map<String, String> snapshotFolders,
      Optional<String> problem) {
    static final StoredSet NONE =
        new StoredSet(Optional.empty(), Collections.emptySortedMap(), Map.of(), Optional.empty());

    /**
     * Returns true if this set is known to contain or refer to a snapshot with the current state of
     * {@code group}.
     */
    boolean covers(String group, Optional<LogEnd> current) {
      var snapshot = lastIndexes.getOrDefault(group, Optional.empty());
      return snapshot.isPresent()
          && current.isPresent()
          && current.get().isCoveredBy(snapshot.get());
    }
  }

  /**
   * Creates the job.
   *
   * @param threads the executor that verifies and uploads the snapshots, which is blocking work
   * @param throttle called on those threads with the size of each chunk in bytes. It may pause or
   *     throw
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

  /**
   * Uploads a new set if one is needed. Otherwise, the result is {@code before}. This method runs
   * outside the job's steps, on another thread, and must not modify the job's fields.
   */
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
        .thenCompose(groups -> {
          unchanged.keySet().retainAll(groups);
          var changed = groups.stream().filter(group -> !unchanged.containsKey(group)).toList();
          return snapshots.copy(
              changed, BackupSource.ARCHIVE_PATIENCE, () -> archiver.catalogIfWriting().isEmpty());
        })
        .thenApplyAsync(copies -> store(own, before, began, copies, unchanged), threads);
  }

  /**
   * Uploads the copied snapshots as a new set, which refers to earlier sets for the {@code
   * unchanged} groups. This method runs outside the job's steps, on another thread, and must not
   * modify the job's fields.
   */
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
   * Requests a run which ensures that the newest snapshot set is intact, and includes all commands
   * that were committed before this call in the groups that this node knows. This method must be
   * called between two steps of the job; see {@link OffloadedJob}.
   *
   * @return the folder of the newest set; empty if no set was needed, because there is no machine
   *     group. The future fails if a group's snapshot is missing, or if this node is not the
   *     archiver
   */
  CompletableFuture<Optional<String>> storeNow() {
    var result = new CompletableFuture<Optional<String>>();
    awaitingNextRun.add(result);
    schedule.hurry();
    return result;
  }
}
