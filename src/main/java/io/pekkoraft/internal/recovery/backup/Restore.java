package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.core.common.util.PipelineStage;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.core.common.values.RestoreResultValue;
import io.pekkoraft.internal.core.group.OfflineNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Writes the data directories of a new cluster. Their content is prepared in a subdirectory, and
 * moved up when all are complete. A node refuses to start while that subdirectory exists, so an
 * interrupted restore can't be taken for a finished one. For one use.
 */
public final class Restore {
  private final BackupDirectory backup;
  private final Optional<Increments> increments;
  private final Optional<RestoreProgress> notes;
  private final boolean isResumed;
  private final SavedSnapshots snapshots;
  private final NewCluster cluster;

  /** The id of each directory, in the order of the targets. */
  private final List<String> ids;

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
    this.snapshots = SavedSnapshots.of(machines, backup);
    this.backup = backup;
    this.increments = increments;
    var shape = RestorePlan.shapeOf(backup, target, target.directories().size());
    this.plan =
        new RestoreResultValue(
            info,
            shape.groups(),
            shape.replicas(),
            shape.isCluster(),
            shape.peers(),
            machines.times(),
            machines.missing());
    var now = Instant.now();
    snapshots.requireClock(now, info.time());
    var directories = new ArrayList<NewCluster.Directory>();
    for (var zone : RestorePlan.zonesOf(target)) {
      var name = "restored-" + (directories.size() + 1);
      directories.add(new NewCluster.Directory(UUID.randomUUID().toString(), name, zone));
    }
    this.ids = directories.stream().map(NewCluster.Directory::id).toList();
    this.cluster = NewCluster.draw(shape, format(), now, directories, directories, snapshots);
    var staged =
        target.directories().stream()
            .map(it -> it.toAbsolutePath().normalize().resolve(DataDirectory.UNFINISHED_RESTORE))
            .toList();
    this.notes = increments.map(it -> new RestoreProgress(staged, it, shape, target.zones()));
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
    var isResumable = isResumed;
    var done = new AtomicLong();
    var written = new ArrayList<Path>();
    try {
      for (var target : targets) {
        var staged = target.path().resolve(DataDirectory.UNFINISHED_RESTORE);
        // Throws if another process has used the directory meanwhile.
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

  private BackupProgress progressAt(long bytes) {
    return new BackupProgressValue(bytes, (double) bytes / Math.max(1, plan.backup().bytes()));
  }

  private void write(List<Path> directories, LongConsumer progress) {
    var opened = snapshots.open(backup.store());
    try (var peers = new PipelineStage("restore-peers")) {
      peers.start(() -> writePeers(directories, opened)); // Their actor systems take seconds.
      if (plan.groups() > 0) {
        var store = new RestoredStore(cluster, ids, directories);
        increments.ifPresentOrElse(
            it -> store.fillStores(it, notes.orElseThrow(), progress),
            () -> store.fillStores(backup, progress));
      }
      peers.await();
    }
    backup.manifest().machineGroups().forEach(group -> progress.accept(group.bytes()));
    backup.manifest().plainGroups().forEach(group -> progress.accept(group.bytes()));
  }

  private void writePeers(List<Path> directories, Map<String, RestoredSnapshot> opened) {
    try {
      for (var node = 0; node < directories.size(); node++) {
        RestoredPeers.write(
            cluster, ids.get(node), directories.get(node), opened, OfflineNode::new);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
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
