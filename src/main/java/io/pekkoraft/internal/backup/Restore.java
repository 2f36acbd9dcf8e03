package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.files.FormatMarker;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.PipelineStage;
import io.pekkoraft.internal.common.values.BackupInfoValue;
import io.pekkoraft.internal.common.values.BackupProgressValue;
import io.pekkoraft.internal.group.NewGroup;
import io.pekkoraft.internal.group.OfflineNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Writes the data directories of a new cluster. Their content is prepared in a subdirectory, and
 * moved up when all are complete. A node refuses to start while that subdirectory exists, so an
 * interrupted restore can't be taken for a finished one. For one use.
 */
public final class Restore {
  /** The share of the verification of a base in the progress. */
  private static final double VERIFICATION = 0.25;

  private final BackupDirectory backup;
  private final Optional<Increments> increments;
  private final Optional<RestoreProgress> notes;
  private final boolean isResumed;
  private final SavedMachines machines;
  private final RestoreResult plan;
  private final List<NewDirectory> targets;

  /**
   * Changes nothing yet.
   *
   * @throws BackupException if the target has data or does not suit the backup, or if the clock is
   *     behind
   */
  public Restore(BackupDirectory backup, RestoreTarget target) {
    this(backup, Optional.empty(), SavedMachines.of(backup), target);
  }

  /** A restore from an archive, which resumes if it was interrupted before. */
  public Restore(Increments increments, RestoreTarget target) {
    this(increments.base(), Optional.of(increments), increments.machines(), target);
  }

  private static BackupInfo describe(Increments increments, SavedMachines machines) {
    var base = increments.base().info();
    return new BackupInfoValue(
        base.id(),
        increments.time(),
        base.bytes() + increments.bytes(),
        base.location(),
        increments.groups(),
        base.plainGroups(),
        List.copyOf(machines.times().keySet()));
  }

  private Restore(
      BackupDirectory backup,
      Optional<Increments> increments,
      SavedMachines machines,
      RestoreTarget target) {
    var info = increments.map(it -> describe(it, machines)).orElseGet(backup::info);
    this.machines = machines;
    this.backup = backup;
    this.increments = increments;
    this.plan = RestorePlan.of(backup.manifest(), info, machines, target);
    if (!info.plainGroups().isEmpty() || !info.machineGroups().isEmpty()) {
      RestoredSnapshot.requireClockAfter(info.time());
    }

    var staged =
        target.directories().stream()
            .map(it -> it.toAbsolutePath().normalize().resolve(DataDirectory.UNFINISHED_RESTORE))
            .toList();
    this.notes = increments.map(it -> new RestoreProgress(staged, it, plan));
    this.isResumed = notes.filter(RestoreProgress::isResumed).isPresent();
    this.targets =
        target.directories().stream().map(it -> new NewDirectory(it, isResumed)).toList();
    var paths = new ArrayList<>(backup.root().stream().toList());
    for (var each : targets) {
      var path = each.path();
      for (var other : paths) {
        RestorePlan.require(
            !path.startsWith(other) && !other.startsWith(path),
            "[" + path + "] and [" + other + "] must be separate directories.");
      }
      paths.add(path);
    }
  }

  /**
   * Blocks until the directories are durable.
   *
   * @throws BackupException if the backup is damaged, or a disk fails
   */
  public RestoreResult run(Consumer<BackupProgress> progress) {
    if (!isResumed) {
      increments.ifPresent(it -> verifyBase(it, progress));
    }
    var isResumable = isResumed;
    var done = new AtomicLong();
    var written = new ArrayList<Path>();
    try {
      for (var target : targets) {
        var staged = target.path().resolve(DataDirectory.UNFINISHED_RESTORE);
        // Throws if another process has used the directory during the verification.
        DataDirectory.create(new NewDirectory(target.path(), isResumed).path());
        written.add(staged);
        FormatMarker.raise(staged, format());
      }
      var staged = List.copyOf(written);
      if (notes.isPresent()) {
        isResumable = true;
        notes.get().begin();
      }
      write(staged, bytes -> progress.accept(progressAt(done.addAndGet(bytes))));
      if (notes.isPresent()) {
        isResumable = false;
        notes.get().delete();
      }
      publish(staged, written);
      return plan;
    } catch (IOException | RuntimeException e) {
      notes.ifPresent(RestoreProgress::close);
      if (isResumable
          && !(e instanceof BackupException known
              && known.reason() != BackupException.Reason.FAILED)) {
        throw new BackupException(
            BackupException.Reason.FAILED,
            "The restore has stopped. Repeat it to resume. The cause: " + Causes.reasonOf(e),
            e);
      }
      Collections.reverse(written); // The marks of the unfinished restore go last.
      for (var target = targets.size() - 1; target >= 0; target--) {
        targets.get(target).undo(written, e);
      }
      throw e instanceof BackupException known
          ? known
          : new BackupException(
              BackupException.Reason.FAILED,
              "The restore has failed, and its files were deleted: " + Causes.unwrapped(e),
              e);
    }
  }

  private int format() {
    return Math.max(backup.manifest().format(), increments.map(Increments::format).orElse(0));
  }

  /**
   * A file's checksum is known only at its end, and a restore that resumes would keep the wrong
   * keys before that. A restore from a backup never resumes, so it verifies the files as it loads
   * them.
   */
  private void verifyBase(Increments steps, Consumer<BackupProgress> progress) {
    var total = backup.info().bytes();
    var done = new AtomicLong();
    LongConsumer read =
        bytes ->
            progress.accept(
                new BackupProgressValue(0, VERIFICATION * done.addAndGet(bytes) / total));
    steps.verifyBase(read);
  }

  private BackupProgress progressAt(long bytes) {
    var share = (double) bytes / Math.max(1, plan.backup().bytes());
    var verified = increments.isPresent() ? VERIFICATION : 0;
    return new BackupProgressValue(bytes, verified + (1 - verified) * share);
  }

  private void write(List<Path> directories, LongConsumer progress) throws IOException {
    if (plan.groups() > 0) {
      var restored = machines.found().stream().map(RestoredSnapshot::of).toList();
      writeEventStore(new RestoredStore(plan, format(), directories, restored), progress);
      backup.manifest().machineGroups().forEach(group -> progress.accept(group.bytes()));
    }
    if (!backup.manifest().plainGroups().isEmpty()) {
      writePlainGroups(directories, progress);
    }
  }

  private void writeEventStore(RestoredStore store, LongConsumer progress) {
    try (var peers = new PipelineStage("restore-peers")) {
      peers.start(store::addPeers); // The start of their actor systems takes seconds.
      increments.ifPresentOrElse(
          it -> store.fillStores(it, notes.orElseThrow(), progress),
          () -> store.fillStores(backup, progress));
      peers.await();
    }
  }

  private void writePlainGroups(List<Path> directories, LongConsumer progress) throws IOException {
    var plainGroups = new LinkedHashMap<RestoredSnapshot, NewGroup>();
    for (var group : backup.manifest().plainGroups()) {
      plainGroups.put(
          RestoredSnapshot.of(backup, group),
          NewGroup.of(group.name(), plan.peers().get(group.name())));
    }
    for (var index = 0; index < directories.size(); index++) {
      try (var node = new OfflineNode(directories.get(index))) {
        for (var group : plainGroups.entrySet()) {
          addPlainPeers(index, node, group.getValue(), group.getKey());
        }
      }
    }
    backup.manifest().plainGroups().forEach(group -> progress.accept(group.bytes()));
  }

  private void addPlainPeers(int index, OfflineNode node, NewGroup group, RestoredSnapshot snapshot)
      throws IOException {
    var all = plan.peers().get(group.name());
    for (var peer : targets.size() == 1 ? all : List.of(all.get(index))) {
      snapshot.addFounder(node, group, peer);
    }
  }

  private static void publish(List<Path> staged, List<Path> written) throws IOException {
    for (var directory : staged) {
      for (var entry : NewDirectory.entriesOf(directory)) {
        written.add(Files.move(entry, directory.resolveSibling(entry.getFileName())));
      }
      DataDirectory.sync(directory.getParent());
    }
    for (var directory : staged) {
      Files.delete(directory);
      DataDirectory.sync(directory.getParent());
    }
  }
}
