package io.pekkoraft.internal.archive;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.backup.BackupSource;
import io.pekkoraft.internal.backup.MachineSnapshots;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/**
 * Adds a set to the {@link ArchivedMachines} when a machine group has changed, at most once per
 * {@code archive.machine-interval}. A new generation gets one at once, and so does a new or deleted
 * group. A failed upload is repeated at the next call. The task has a thread of its own, because a
 * base backup may take hours. Not thread-safe.
 */
final class MachineSnapshotTask {

  private final ArchivedMachines archived;
  private final Archiver archiver;
  private final MachineSnapshots snapshots;
  private final Duration interval;
  private final Archiver.Environment environment;
  private final IntConsumer throttle;

  /** The generation that this node wrote at the last call; empty if it was not the archiver. */
  private Optional<Generation> generation = Optional.empty();

  /** When the groups were last compared with the newest set, or stored. */
  private long checkedAtNanos;

  /** The last indexes of the newest set in that generation. */
  private Optional<SortedMap<String, Optional<LogIndex>>> stored = Optional.empty();

  /** Why the newest set lacks a group. */
  private Optional<String> problem = Optional.empty();

  MachineSnapshotTask(
      Archive archive,
      Archiver archiver,
      MachineSnapshots snapshots,
      Duration interval,
      Archiver.Environment environment,
      IntConsumer throttle) {
    this.archived = new ArchivedMachines(archive);
    this.archiver = archiver;
    this.snapshots = snapshots;
    this.interval = interval;
    this.environment = environment;
    this.throttle = throttle;
  }

  /**
   * Does nothing unless this node is the archiver. Blocks.
   *
   * @throws BackupException as long as the archive lacks a current snapshot of a group
   */
  void runIfDue() {
    var current = archiver.catalogIfWriting().map(Catalog::generation);
    if (!current.equals(generation)) {
      stored = Optional.empty();
      problem = Optional.empty();
    }
    var nowNanos = environment.nanoTime().getAsLong();

    generation = current;
    var hasSameGroups =
        stored.orElseGet(TreeMap::new).keySet().equals(Set.copyOf(snapshots.groups()));
    if (current.isPresent()
        && (!hasSameGroups || nowNanos - checkedAtNanos >= interval.toNanos())) {
      storeIfChanged();
      checkedAtNanos = nowNanos;
    }
    if (problem.isPresent()) {
      throw new BackupException(BackupException.Reason.FAILED, problem.get());
    }
  }

  private void storeIfChanged() {
    var indexes = snapshots.lastIndexes();
    if (indexes.equals(stored.orElseGet(TreeMap::new))) {
      return;
    }
    try (var copies =
        snapshots.copyAll(
            BackupSource.ARCHIVE_PATIENCE, () -> archiver.catalogIfWriting().isEmpty())) {
      var time = Instant.ofEpochMilli(environment.clock().baselineMicros() / 1000 + 1);
      archiver
          .catalogIfWriting()
          .ifPresent(
              latest -> archived.store(latest, copies.files(latest.format(), time), throttle));
      stored = Optional.of(copies.lastIndexes());
      problem =
          copies.problem().map("The archive lacks a current snapshot of a machine group. "::concat);
    }
  }
}
