package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.core.common.values.RestoreResultValue;
import io.pekkoraft.internal.core.group.OfflineNode;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.archive.SingleBackup;
import io.pekkoraft.internal.recovery.backup.NewDirectory;
import io.pekkoraft.internal.recovery.backup.RestorePlan;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.RocksDbDependency;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Restores all data directories of a new cluster (one for each node that stores data) in one
 * process, from a single backup or from the archive (the continuous backup, which consists of full
 * backups and of segments with the later writes). For each directory, it runs a {@link Standby}
 * (the job that restores one directory) with a fixed end position. The standbys lock, load, resume
 * and finish their directories as they do on separate machines. A directory is <em>prepared</em>
 * when only renames remain to be done, and <em>published</em> when its files have been moved into
 * place, so that a node can start on it. This class adds only the rules that concern all
 * directories: it checks all directories before it starts to restore any, and publishes no
 * directory until all are prepared.
 *
 * <p>The standbys perform their steps concurrently, in rounds. They wait only for each other, so no
 * pause is needed between rounds.
 *
 * <p>The standbys share their plan (the description of what they restore) and the ids that are
 * generated for the new cluster and its Raft groups through a {@link StandbyCoordination}. The
 * source may be read-only, so these objects are stored among the temporary files of the first
 * directory, which is published last. For example, suppose that the process is killed after it has
 * published the second of three directories. The repeated command finds these ids in the first
 * directory, so the two remaining directories become part of the same cluster. Each directory is
 * marked with the id of its restore (the <em>run</em>), so a directory that belongs to another
 * restore is rejected.
 */
public final class LocalRestore implements BackgroundJob {
  private static final long MEMORY_BYTES = 64 << 20;

  /**
   * The minimum size of the source data for which {@link Standby#rehearse} is called, which loads
   * the classes for the last steps in the background while the data is being restored. Less data is
   * restored so quickly that this warm-up saves no time.
   */
  private static final long REHEARSAL_BYTES = 32 << 20;

  /**
   * The deadline for erasure, which is the physical removal of deleted data from the files. This
   * deadline is never reached, because a restore erases only for {@link RepeatedErasures}. The
   * restored databases record the time of their oldest unerased deletion, and the new cluster
   * erases the data accordingly.
   */
  private static final Duration NO_ERASURE = Duration.ofDays(365_000);

  /**
   * The number of consecutive rounds without progress that are tolerated before the restore fails.
   * A standby waits only for objects that the other standbys store in the {@link
   * StandbyCoordination}, and sees those objects in the next round, so a healthy restore does not
   * reach this limit.
   */
  private static final int MAX_IDLE_ROUNDS = 5;

  private final Supplier<RestoreSource> sources;
  private final RestorePoint point;
  private final RestoreTarget target;
  private final Standby.Environment environment;
  private final List<Path> paths;
  private final RestoreSource.Selection selection;
  private final StandbyCoordination coordination;
  private final StandbyCoordination.Plan plan;
  private final boolean keepsDataAfterFailure;
  private final List<NewDirectory> directories = new ArrayList<>();

  /** The standbys that have not finished yet, in the order of their directories. */
  private final List<Standby> standbys = new ArrayList<>();

  private boolean hasBegun;

  /**
   * True once this attempt or an earlier attempt may have published a directory. A node may then
   * already be running on that directory, so a failure must not delete any of the restored data.
   */
  private boolean isPublishing;

  private int idleRounds;
  private volatile String lastLine = "";

  // The next two fields are guarded by this object's monitor, because the standbys report their
  // progress from several threads.
  private long reportedBytes = -1;
  private @Nullable RuntimeException cancellation;

  /**
   * Checks the source and all target directories, without starting the restore.
   *
   * @param sources supplies each standby with a reader of the same source
   * @param environment the environment of the standbys. Its executor also runs their steps, so the
   *     executor needs one thread for each directory
   * @throws BackupException if a check fails, for example if the source cannot restore the
   *     requested point, if a directory contains other data, if the options in {@code target}
   *     cannot work (such as more replicas than directories), or if the restore includes snapshots
   *     of an application's state machines and this machine's clock is too far behind the time of
   *     the data
   */
  public LocalRestore(
      Supplier<RestoreSource> sources,
      RestorePoint point,
      RestoreTarget target,
      Standby.Environment environment) {
    this.sources = sources;
    this.point = point;
    this.target = target;
    this.environment = environment;
    this.paths = target.directories().stream().map(it -> it.toAbsolutePath().normalize()).toList();
    var source = sources.get();
    source.refresh();
    this.selection = source.select(point);
    // If the restore fails before publishing begins, keep the data for resuming only if the source
    // is an archive, because the API promises that a failed restore of a single backup leaves
    // nothing behind.
    this.keepsDataAfterFailure = !(source instanceof SingleBackup);
    var shape = RestorePlan.shapeOf(selection.base(), target, paths.size());
    var state = selection.state();
    state.snapshots().requireClock(Stopwatch.wallTime(environment.clock()), state.cut().time());
    RestoreCompleteness.require(source, state, target, /* isShared= */ false);
    var command = List.of(source.clusterId(), shape, RestorePlan.zonesOf(target), paths).toString();
    if (shape.groups() > 0) {
      RocksDbDependency.require();
    }
    requireSeparate(source);

    this.coordination =
        new StandbyCoordination(new DirectoryStore(StandbyDirectory.coordinationIn(paths.get(0))));
    var earlierRun = StandbyDirectory.runIn(paths.get(0), coordination);
    var earlier = earlierRun.flatMap(run -> coordination.plan());
    this.plan =
        earlier.orElseGet(() ->
            new StandbyCoordination.Plan(
                earlierRun.orElseGet(() -> UUID.randomUUID() + " " + command),
                "",
                source.clusterId(),
                paths.size(),
                shape,
                Optional.of(state),
                Optional.of(selection.route())));
    requireSameRestore(plan.id().endsWith(" " + command) && endsLike(plan.end().orElseThrow()));
    for (var path : paths) {
      var found = StandbyDirectory.inspect(path, source.store(), Optional.of(plan.id()));
      requireSameRestore(earlier.isEmpty() || found != StandbyDirectory.State.EMPTY);
      isPublishing |= found == StandbyDirectory.State.FINISHED;
      directories.add(NewDirectory.unchecked(path));
    }
    if (earlier.isPresent() && !isPublishing) {
      var now = Stopwatch.wallTime(environment.clock());
      var advice = "Empty all data directories of this restore, and repeat the command.";
      coordination.decision().ifPresent(it -> it.requireRecent(now, paths.get(0), advice));
    }
  }

  /**
   * Runs a complete restore on the real file system, and blocks until the directories are durable.
   *
   * @param progress receives the progress, from one thread at a time. It may throw to cancel the
   *     restore
   */
  public static RestoreResult run(
      Supplier<RestoreSource> sources,
      RestorePoint point,
      RestoreTarget target,
      Consumer<BackupProgress> progress) {
    var threads = Executors.newCachedThreadPool(task -> new Thread(task, "pekko-raft-restore"));
    try (var files = new LocalFiles(MEMORY_BYTES)) {
      var environment =
          new Standby.Environment(
              files, OfflineNode::new, SystemClock.JDK, threads, line -> {}, progress);
      var restore = new LocalRestore(sources, point, target, environment);
      try {
        while (!restore.step().equals(Next.END)) {}
        return restore.result();
      } finally {
        restore.close();
      }
    } finally {
      threads.shutdown();
    }
  }

  private void requireSeparate(RestoreSource source) {
    var seen = new ArrayList<Path>();
    if (source.store() instanceof DirectoryStore directory) {
      seen.add(directory.root().toAbsolutePath().normalize());
    }
    for (var path : paths) {
      for (var other : seen) {
        RestorePlan.require(
            !path.startsWith(other) && !other.startsWith(path),
            "[" + path + "] and [" + other + "] must be separate directories.");
      }
      seen.add(path);
    }
  }

  /**
   * Returns true if the state of the data that this command would restore matches {@code earlier},
   * the state that an interrupted command chose to restore.
   *
   * <p>Both states must have the same event store offset (position in the order of all writes). If
   * a time was requested, they must also have the same time. Otherwise their times may differ,
   * because the archive of an idle cluster keeps gaining segments that have a later time but
   * contain no writes.
   *
   * <p>For a restore of the newest point, the snapshots of the groups that run an application's
   * state machine are compared as well, because the commands of those groups do not change the
   * event store offset.
   */
  private boolean endsLike(ArchivedState earlier) {
    var state = selection.state();
    if (state.cut().offset() != earlier.cut().offset()) {
      return false;
    } else if (point instanceof RestorePoint.AtTime) {
      return state.cut().time().equals(earlier.cut().time());
    }
    return point instanceof RestorePoint.AtOffset || state.snapshots().equals(earlier.snapshots());
  }

  private void requireSameRestore(boolean condition) {
    var end = plan.end().orElseThrow();
    RestorePlan.require(
        condition,
        "["
            + paths.get(0)
            + "] has another unfinished restore. Repeat its command with the same directories"
            + (endsLike(end) ? "" : " and --offset " + end.cut().offset())
            + ". Or, if no node has run on any of them, empty them all, also the finished ones.");
  }

  private Standby.Options optionsOf(int index, String run) {
    return new Standby.Options(
        paths.get(index),
        Standby.Options.nodeName("restored", index, paths.size()),
        RestorePlan.zonesOf(target).get(index),
        paths.size(),
        target,
        Optional.of(point),
        Optional.of(NO_ERASURE),
        Optional.of(run));
  }

  /**
   * Runs one round of the restore. After an exception, only {@link #close} may be called.
   *
   * @throws BackupException if the source is corrupt or a disk fails
   */
  @Override
  public Next step() {
    if (!hasBegun) {
      lockDirectories();
    }
    try {
      if (!hasBegun) {
        begin();
      }
      return advance();
    } catch (RuntimeException e) {
      var cause = ExceptionCauses.unwrapped(e);
      if (cause instanceof Error error) {
        throw error;
      }
      throw stop(cause);
    }
  }

  /**
   * Creates the standbys, each of which locks its directory unless it is already published. If
   * locking fails, another process may be using the directories, and that process's files must not
   * be deleted. After such a failure, this method therefore cleans up only the directories that it
   * has locked. It cleans up nothing if a plan is already stored, because the directories may then
   * contain the work of another attempt.
   */
  private void lockDirectories() {
    var own =
        new Standby.Environment(
            environment.files(),
            environment.founders(),
            environment.clock(),
            environment.compactions(),
            line -> lastLine = line,
            this::report);
    try {
      for (var index = 0; index < paths.size(); index++) {
        standbys.add(new Standby(sources.get(), coordination, optionsOf(index, plan.id()), own));
      }
    } catch (RuntimeException e) {
      if (!standbys.isEmpty() && !isPublishing && coordination.plan().isEmpty()) {
        undo(e);
      }
      throw e instanceof BackupException known
          ? known
          : failure("The restore can't begin: " + ExceptionCauses.reasonOf(e), e);
    }
  }

  private void begin() {
    hasBegun = true;
    if (standbys.stream().allMatch(Standby::isPrepared)) {
      // Continue with publishing, and do not store the plan again. Files may already have been
      // moved into place, and the coordination objects may have been deleted.
      isPublishing = true;
      return;
    }
    coordination.propose(plan);
    // Verify the snapshots of the groups that run an application's state machine now, although they
    // are needed last, so that a corrupt snapshot is not discovered only after hours of loading.
    plan.end().orElseThrow().snapshots().open(sources.get().store());
    if (selection.info().bytes() >= REHEARSAL_BYTES) {
      standbys.get(0).rehearse();
    }
  }

  private Next advance() {
    var unprepared = standbys.stream().filter(it -> !it.isPrepared()).toList();
    if (!unprepared.isEmpty()) {
      stepAll(unprepared);
    } else if (!isPublishing) {
      report(new BackupProgressValue(selection.info().bytes(), 1));
      isPublishing = true;
    } else if (!standbys.isEmpty()) {
      stepAll(List.copyOf(standbys.size() == 1 ? standbys : standbys.subList(1, standbys.size())));
    }
    return standbys.isEmpty() ? Next.END : Next.NOW;
  }

  private void stepAll(List<Standby> due) {
    var steps =
        due.stream()
            .map(it ->
                CompletableFuture.supplyAsync(
                    it::step, due.size() == 1 ? Runnable::run : environment.compactions()))
            .toList();
    // Wait for all steps even if one fails, so that no thread is still writing during the cleanup.
    CompletionStages.await(CompletableFuture.allOf(steps.toArray(CompletableFuture[]::new)));
    var results = steps.stream().map(CompletableFuture::join).toList();
    IntStream.range(0, due.size())
        .filter(index -> results.get(index).equals(Next.END))
        .mapToObj(due::get)
        .forEach(ended -> {
          ended.close();
          standbys.remove(ended);
        });
    idleRounds = results.contains(Next.NOW) || results.contains(Next.END) ? 0 : idleRounds + 1;
    if (idleRounds > MAX_IDLE_ROUNDS) {
      throw new IllegalStateException("The restore has stalled. " + lastLine);
    }
  }

  /**
   * Reports the progress of the most advanced standby to the caller. If the caller's callback
   * throws to cancel the restore, the same exception is thrown to every standby that reports later,
   * so that all standbys stop.
   */
  private synchronized void report(BackupProgress progress) {
    if (cancellation != null) {
      throw cancellation;
    } else if (progress.bytes() > reportedBytes) {
      reportedBytes = progress.bytes();
      try {
        environment.progress().accept(progress);
      } catch (RuntimeException e) {
        cancellation = e;
        throw e;
      }
    }
  }

  /**
   * Handles a failure of the restore, and returns the exception to throw. The data is kept for a
   * repeated command in two cases: if a directory may already have been published, or if the source
   * is an archive and the failure may be temporary. Otherwise, the data is deleted.
   */
  private BackupException stop(Throwable cause) {
    var isPermanent =
        cause instanceof BackupException known && known.reason() != BackupException.Reason.FAILED;
    if (isPublishing || keepsDataAfterFailure && !isPermanent) {
      try {
        standbys.forEach(Standby::flush);
      } catch (RuntimeException e) {
        // Ignore the failure. The repeated command applies the segments since the last successful
        // flush again.
      }
      return failure(
          "The restore has stopped. Repeat it to resume. The cause: "
              + ExceptionCauses.reasonOf(cause),
          cause);
    }
    undo(cause);
    return cause instanceof BackupException known
        ? known
        : failure("The restore has failed, and its files were deleted: " + cause, cause);
  }

  /**
   * Deletes the unpublished data from all locked directories. The first directory is cleaned up
   * last, because a repeated command locks that directory first, and so cannot start while the
   * other directories are being cleaned up.
   */
  private void undo(Throwable cause) {
    for (var index = standbys.size() - 1; index >= 0; index--) {
      try {
        standbys.get(index).discard();
      } catch (RuntimeException e) {
        cause.addSuppressed(e);
      }
      directories.get(index).undo(List.of(), cause);
    }
  }

  private static BackupException failure(String message, Throwable cause) {
    return new BackupException(BackupException.Reason.FAILED, message, cause);
  }

  /**
   * Returns a description of the new cluster. For a resumed restore, the result describes the state
   * that the first attempt selected.
   */
  public RestoreResult result() {
    var state = plan.end().orElseThrow();
    var machines = new TreeMap<String, Instant>();
    state.snapshots().machines().forEach((name, source) -> machines.put(name, source.time()));
    var info = selection.info();
    var shape = plan.shape();
    return new RestoreResultValue(
        new BackupInfoValue(
            info.id(),
            state.equals(selection.state()) ? info.time() : state.cut().time(),
            info.bytes(),
            info.location(),
            info.eventGroups(),
            info.plainGroups(),
            List.copyOf(machines.keySet())),
        shape.groups(),
        shape.replicas(),
        shape.isCluster(),
        shape.peers(),
        machines,
        state.snapshots().missing());
  }

  /**
   * Closes the standbys and releases their directories. If the restore has not finished, the effect
   * is the same as a crash, and repeating the command normally resumes the restore.
   */
  @Override
  public void close() {
    standbys.forEach(Standby::close);
  }
}
