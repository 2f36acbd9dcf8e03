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
 * Restores all data directories of a new cluster in one process, by running a {@link Standby} with
 * a fixed end for each of them. The standbys load, resume, lock and publish as they do on separate
 * machines. This class adds only what needs a view of all directories: it checks all before it
 * changes any, and publishes none before all are prepared.
 *
 * <p>The standbys take their steps at the same time, in rounds. They wait only for each other, so
 * no round needs a pause, and they read the same files at about the same time.
 *
 * <p>The source may be read-only, so the {@link StandbyCoordination} is in the unfinished part of
 * the first directory, which is published last. Example: the process is killed after it has
 * published the second of three directories. The repeated command finds the decision with the ids
 * of the new cluster in the first directory, and so the other two join the same cluster. Each
 * directory is marked with the id of the run, so a directory of another run is rejected.
 */
public final class LocalRestore implements BackgroundJob {
  private static final long MEMORY_BYTES = 64 << 20;

  /** Below this size, the data is loaded too soon for {@link Standby#rehearse} to save time. */
  private static final long REHEARSAL_BYTES = 32 << 20;

  /** A restore erases nothing. The new cluster does, by the erasure marks that it inherits. */
  private static final Duration NO_ERASURE = Duration.ofDays(365_000);

  /** The standbys see each other's writes in the next round, so they never wait for this long. */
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

  /** The standbys that have not ended, in the order of their directories. */
  private final List<Standby> standbys = new ArrayList<>();

  private boolean hasBegun;

  /** If true, a node may already run on one of the directories, so nothing may be deleted. */
  private boolean isPublishing;

  private int idleRounds;
  private volatile String lastLine = "";

  // Guarded by the monitor, because the standbys report their progress from several threads.
  private long reportedBytes = -1;
  private @Nullable RuntimeException cancellation;

  /**
   * Checks the source and all directories, and changes nothing yet.
   *
   * @param sources gives each standby its own reader of the same source
   * @param environment its executor also runs the standbys, so it needs a thread for each
   * @throws BackupException if the source can't restore the point, if a directory has other data,
   *     if the target does not suit the source, or if the clock is behind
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
    // The API promises that the failed restore of a single backup leaves nothing behind.
    this.keepsDataAfterFailure = !(source instanceof SingleBackup);
    var shape = RestorePlan.shapeOf(selection.base(), target, paths.size());
    var state = selection.state();
    state.snapshots().requireClock(Stopwatch.wallTime(environment.clock()), state.cut().time());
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
        earlier.orElseGet(
            () ->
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
      var advice = "Empty all its directories, and repeat the command.";
      coordination.decision().ifPresent(it -> it.requireRecent(now, paths.get(0), advice));
    }
  }

  /**
   * Restores on the real disk, and blocks until the directories are durable.
   *
   * @param progress is called by one thread at a time. It may throw, to cancel the restore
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
   * An idle archive gains segments, but no writes, so its newest point may get a later time. The
   * commands of a machine group do not raise the offset, so they show only in its snapshots.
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
        NO_ERASURE,
        Optional.of(run));
  }

  /**
   * Runs one round. After an exception, only {@link #close} may follow.
   *
   * @throws BackupException if the source is damaged, or a disk fails. Its message says whether the
   *     restore can be resumed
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

  /** If this fails, another process may be using the directories, so its files must stay. */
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
      // An earlier run may have moved files into place, and have deleted the coordination.
      isPublishing = true;
      return;
    }
    coordination.propose(plan);
    // The snapshots are needed last, but damage in them should not be found after hours of loading.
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
            .map(
                it ->
                    CompletableFuture.supplyAsync(
                        it::step, due.size() == 1 ? Runnable::run : environment.compactions()))
            .toList();
    // This waits for all steps even if one fails, so that no thread writes during the cleanup.
    CompletionStages.await(CompletableFuture.allOf(steps.toArray(CompletableFuture[]::new)));
    var results = steps.stream().map(CompletableFuture::join).toList();
    IntStream.range(0, due.size())
        .filter(index -> results.get(index).equals(Next.END))
        .mapToObj(due::get)
        .forEach(
            ended -> {
              ended.close();
              standbys.remove(ended);
            });
    idleRounds = results.contains(Next.NOW) || results.contains(Next.END) ? 0 : idleRounds + 1;
    if (idleRounds > MAX_IDLE_ROUNDS) {
      throw new IllegalStateException("The restore does not advance. " + lastLine);
    }
  }

  /** Passes on the progress of the most advanced standby. A cancellation stops all standbys. */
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

  /** Keeps the data if a repetition can use it, and otherwise deletes it. */
  private BackupException stop(Throwable cause) {
    var isPermanent =
        cause instanceof BackupException known && known.reason() != BackupException.Reason.FAILED;
    if (isPublishing || keepsDataAfterFailure && !isPermanent) {
      try {
        standbys.forEach(Standby::flush);
      } catch (RuntimeException e) {
        // The repetition then applies the segments since the last successful flush again.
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

  /** The first directory goes last, because its lock keeps other processes out of all of them. */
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

  /** Describes the new cluster. A resumed restore has the state that its first run has chosen. */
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

  /** Before the end, this is like a crash: the same command resumes the restore. */
  @Override
  public void close() {
    standbys.forEach(Standby::close);
  }
}
