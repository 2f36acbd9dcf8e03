package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.core.group.OfflineNode;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveCut;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
import io.pekkoraft.internal.recovery.archive.OperatorNotes;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.backup.RestorePlan;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The job that runs one node of a standby. A standby is a set of data directories that continuously
 * restore the archive (the continuous backup) of a running cluster, so that they can quickly
 * replace that <em>former cluster</em>. The archive consists of base backups and of segments with
 * the later writes, and a <em>cut</em> is the state of the event store at one position in the
 * archive.
 *
 * <p>A {@link Promotion} is the command that turns the standby into a running cluster, the <em>new
 * cluster</em>. The command <em>freezes</em> the nodes, so that they accept no newer segment. It
 * stores a <em>decision</em>, which specifies the cut, the Raft groups of the new cluster, and the
 * data directories that hold their peers.
 *
 * <p>The promotion normally also <em>shuts out</em> the former cluster, by writing an object to the
 * archive that makes that cluster reject writes. An operator can later <em>reopen</em> the former
 * cluster for writes, for example with {@code ctl open --force}. The promotion is then void,
 * because only one of the two clusters may accept writes.
 *
 * <p>The job has three phases. First, it agrees with the other nodes, through the {@link
 * StandbyCoordination}, on the event groups (the Raft groups that store the entities) that this
 * node holds. Then it follows the archive, by loading a base backup and applying each new segment.
 * Finally, it advances to the cut of the decision and <em>publishes</em> the result, by moving the
 * files into place. The directory is then <em>finished</em>, and a node of the new cluster can
 * start on it.
 *
 * <p>This class also performs every ordinary restore, from an archive or from a single backup. A
 * restore is a standby whose cut is fixed from the start, and which promotes itself when all nodes
 * have reached that cut. Either each node runs this job for its own directory, or a {@link
 * LocalRestore} runs the jobs for all directories.
 *
 * <p>A step can block for a long time, for example while it loads a base backup. If the archive
 * cannot be read, a standby that follows the archive reports the failure and retries, whereas a
 * restore throws. A step can also throw for other reasons, for example if the options or the
 * directory are wrong, or if the disk fails.
 */
public final class Standby implements BackgroundJob {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration POLL_INTERVAL_WHILE_FROZEN = Duration.ofMillis(100);
  private static final Duration ERASURE_POLL_INTERVAL = Duration.ofSeconds(10);

  private static final Duration SNAPSHOT_INTERVAL_WHILE_BEHIND = Duration.ofMinutes(1);
  private static final Duration DEFAULT_ERASE_WITHIN = Duration.ofDays(7);
  private static final Duration MAX_RETRY_PAUSE = Duration.ofMinutes(1);
  private static final String NO_SNAPSHOTS =
      "This node has no snapshots of the application's groups yet, and can't be promoted.";
  private static final String KEPT_DAMAGE =
      "This node's copy is damaged, and can't be promoted. Its files are kept, because the archive"
          + " can't replace them. If they are the last copy, save them. Deleted and erased data"
          + " stays in these files, even beyond --erase-within. To remove that data, repair the"
          + " archive, or stop this node and delete its directory. ";

  private final Archive archive;
  private final RestoreSource tail;
  private final StandbyCoordination coordination;
  private final Options options;
  private final Environment environment;
  private final StandbyDirectory directory;
  private final StandbyReporter reporter;
  private final StandbyScrub scrub;
  private final Stopwatch sincePoll;
  private final Stopwatch sinceErasureLook;
  private final Stopwatch sinceFailure;

  /** The time for which the node has been busy without a check for newer snapshots. */
  private final Stopwatch busyWithoutSnapshots;

  private Phase phase = Phase.JOINING;

  // The next three fields are set in the phase JOINING.
  private StandbyCoordination.Plan plan;
  private StandbyData.Groups groups;
  private @Nullable StandbyReplay replay;

  /**
   * The cut toward which this node advances until there is a decision. For a restore, it is the
   * fixed end. For a standby, it is the newest cut that the node has found in the archive, and does
   * not change while the node is frozen.
   */
  private Optional<ArchiveCut> goal = Optional.empty();

  private Optional<StandbyCoordination.Decision> decision = Optional.empty();
  private boolean isFrozen;

  /**
   * Identifies the former cluster's latest run of {@code ctl erase} that this node has found in the
   * archive. That command removes deleted data from the cluster's files, and this node must remove
   * the data from its own files too. The value is the number of the segment that was the newest
   * when the command ran, or {@code Long.MAX_VALUE} if that number is unknown. If the archive shows
   * no run, the former cluster normally records one as a precaution; see {@link OperatorNotes}.
   */
  private Optional<Long> erasure = Optional.empty();

  private boolean hasAnnouncedErasure;
  private boolean hasCheckedCoordination;

  /**
   * True if the next poll of the archive does not have to wait for the poll interval to elapse, for
   * example because the last step had nothing to do.
   */
  private boolean isIdle = true;

  /**
   * The time of the cut, truncated to the minute, at which this node last checked the archive for
   * new snapshots of the application's state machines; see {@link #keepSnapshots}. The next field
   * holds the version of the snapshots that the node found then.
   */
  private Instant snapshotsMinute = Instant.MIN;

  private String snapshotsVersion = "";
  private Optional<String> problem = Optional.empty();
  private Duration retryPause = Duration.ZERO;
  private CompletableFuture<Void> rehearsal = CompletableFuture.completedFuture(null);

  /**
   * A description of corrupt or missing files on this node, or empty if none are known. The node's
   * reports include the description until the data has been loaded again.
   */
  private Optional<String> damage = Optional.empty();

  /**
   * True if this node keeps its corrupt database files, because the archive cannot replace them and
   * they may be the last copy of the data.
   */
  private boolean keepsDamage;

  private enum Phase {
    /**
     * The node waits for the shared {@link StandbyCoordination.Plan}, which describes what the
     * nodes restore, and for the other nodes. The names and zones of all nodes determine which
     * event groups this node holds.
     */
    JOINING,
    FOLLOWING,
    /** The node advances to the cut that the decision specifies, and writes the data directory. */
    FINISHING,
    ENDED
  }

  /**
   * The options of one node of a standby or restore.
   *
   * @param node the name of this node
   * @param nodes the number of nodes of the new cluster
   * @param target the layout of the new cluster. The directories and zones in the target are
   *     ignored
   * @param end the point to restore, or empty to follow the archive until the promotion
   * @param eraseWithin the time within which deleted data must be removed from this node's files,
   *     if that is to be shorter than in the cluster
   * @param run the id of the {@link LocalRestore} that runs this node, if any
   */
  public record Options(
      Path directory,
      String node,
      String zone,
      int nodes,
      RestoreTarget target,
      Optional<RestorePoint> end,
      Optional<Duration> eraseWithin,
      Optional<String> run) {

    /** Creates the options of a node that is not part of a {@link LocalRestore}. */
    public Options(
        Path directory,
        String node,
        String zone,
        int nodes,
        RestoreTarget target,
        Optional<RestorePoint> end,
        Duration eraseWithin) {
      this(directory, node, zone, nodes, target, end, Optional.of(eraseWithin), Optional.empty());
    }

    /**
     * Returns the node name for the directory at {@code index} of a command that restores {@code
     * count} directories, such as {@code restored-01}. The number is padded with zeros so that the
     * names sort in the order of the directories, because the peers of plain groups (groups whose
     * peers the application spawns itself) are assigned in the order of the names.
     */
    public static String nodeName(String prefix, int index, int count) {
      var number = String.valueOf(index + 1);
      return prefix + "-" + "0".repeat(String.valueOf(count).length() - number.length()) + number;
    }

    /** Returns the options that must be the same on all nodes, in command-line syntax. */
    private String shared() {
      var text = new StringBuilder("--nodes " + nodes);
      if (end.isEmpty()) {
        text.append(" --follow");
      } else if (end.get() instanceof RestorePoint.AtTime at) {
        text.append(" --time " + at.time());
      } else if (end.get() instanceof RestorePoint.AtOffset at) {
        text.append(" --offset " + at.offset());
      }
      target.groups().ifPresent(count -> text.append(" --groups " + count));
      target.replicas().ifPresent(count -> text.append(" --replicas " + count));
      target.cluster().ifPresent(is -> text.append(is ? " --cluster" : " --no-cluster"));
      target.peers().forEach(peer -> text.append(" --peers " + peer));
      return text.toString();
    }

    /** Returns true if other commands restore the other directories. */
    boolean isShared() {
      return nodes > 1 && run.isEmpty();
    }

    private StandbyCoordination.Node self() {
      return new StandbyCoordination.Node(node, zone);
    }
  }

  /**
   * The file system, clock, threads and callbacks that a standby uses.
   *
   * @param founders opens the Raft journal and snapshot storage in a directory, so that the initial
   *     Raft state of the new cluster's peers can be written there
   * @param compactions runs the rewrites that remove deleted data from the files, and other work
   *     that runs concurrently with the steps
   * @param out receives the lines to print for the operator
   * @param progress receives the progress of a restore, or of a standby that is loading a base
   *     backup. It may throw to cancel the step
   */
  public record Environment(
      StoreFiles files,
      Function<Path, FounderStorage> founders,
      SystemClock clock,
      Executor compactions,
      Consumer<String> out,
      Consumer<BackupProgress> progress) {
    /** Creates an environment that writes the Raft journal to real files. */
    public Environment(
        StoreFiles files,
        SystemClock clock,
        Executor compactions,
        Consumer<String> out,
        Consumer<BackupProgress> progress) {
      this(files, OfflineNode::new, clock, compactions, out, progress);
    }
  }

  /**
   * Creates a node that restores from an archive, and locks the node's directory unless it is
   * already finished.
   *
   * @throws BackupException if the directory contains other data or is in use
   */
  public Standby(
      Archive archive, StandbyCoordination coordination, Options options, Environment environment) {
    this(new ArchiveTail(archive), coordination, options, environment);
  }

  /**
   * Creates a node that restores from an archive or from a single backup, and locks the node's
   * directory unless it is already finished. Only an archive can be followed, so for a single
   * backup the options must specify an end.
   */
  public Standby(
      RestoreSource source,
      StandbyCoordination coordination,
      Options options,
      Environment environment) {
    if (options.end().isEmpty() && !(source instanceof ArchiveTail)) {
      throw new IllegalArgumentException("A single backup can't be followed.");
    }
    this.archive = new Archive(source.store());
    this.tail = source;
    this.coordination = coordination;
    this.options = options;
    this.environment = environment;
    this.reporter = new StandbyReporter(coordination, options.end().isEmpty(), environment);
    this.scrub = new StandbyScrub(environment.clock());
    this.sinceErasureLook = new Stopwatch(environment.clock());
    this.sincePoll = new Stopwatch(environment.clock());
    this.sinceFailure = new Stopwatch(environment.clock());
    this.busyWithoutSnapshots = new Stopwatch(environment.clock());
    this.directory =
        new StandbyDirectory(
            options.directory(), archive.store(), options.run(), environment.founders());
  }

  /**
   * Starts loading, in the background, the classes that are needed to write the data directory, so
   * that the last steps are faster; see {@link StandbyDirectory#rehearse}.
   */
  public void rehearse() {
    if (!directory.isFinished() && !directory.isPrepared()) {
      var now = now();
      rehearsal =
          CompletableFuture.runAsync(() -> directory.rehearse(now), environment.compactions());
    }
  }

  /**
   * Waits for the background work that {@link #rehearse} has started. A failure of that work is
   * ignored, because the real steps report the same problem.
   */
  private void awaitRehearsal() {
    rehearsal.exceptionally(failure -> null).join();
  }

  /**
   * Returns true if the directory is finished, or if its data has been written and only has to be
   * moved into place. In a {@link LocalRestore}, the next steps do that without reading the archive
   * or backup.
   */
  boolean isPrepared() {
    return directory.isFinished() || directory.isPrepared();
  }

  private ArchiveTail followed() {
    return (ArchiveTail) tail;
  }

  @Override
  public Next step() {
    if (phase == Phase.ENDED) {
      return Next.END;
    } else if (directory.isFinished()) {
      directory.takeover().ifPresent(this::requireNotAbandoned);
      var restored = directory.restored();
      requireSameCommand(restored);
      var asOf = restored.map(it -> ", as of " + it.time()).orElse("");
      return end("[" + directory + "] is restored already" + asOf + ". Nothing was changed.");
    }
    try {
      var next = tryToAdvance();
      report();
      return next;
    } catch (StorageEngine.Damaged | StoreException e) {
      var isDamage = !(e instanceof StoreException failure) || failure.isDamage();
      if (!isDamage || replay == null || directory.isPrepared()) {
        throw e;
      }
      keepsDamage = plan.end().isEmpty() && !canLoadAgain();
      if (keepsDamage) {
        damage = Optional.of(KEPT_DAMAGE + e.getMessage());
        var next = failed(damage.get());
        report();
        return next;
      }
      replay.discardAll();
      if (options.run().isPresent()) {
        throw e;
      }
      var next = failed(onDamage(e.getMessage()));
      report();
      return next;
    }
  }

  /**
   * Throws if the finished directory is known to have been restored with other options or from
   * another source. The command must not report success for a directory that contains different
   * data than the operator has requested.
   */
  private void requireSameCommand(Optional<StandbyDirectory.Restored> restored) {
    if (restored.isPresent()) {
      var earlier = restored.get();
      var content = "the data as of " + earlier.time() + ", which was restored ";
      if (!earlier.options().equals(options.shared())) {
        throw holdsOther(
            content + "with `" + earlier.options() + "`, and not `" + options.shared() + "`");
      } else if (isAnotherSourceThan(earlier.source())) {
        throw holdsOther(content + "from another backup or archive at the same location");
      }
    } else if (options.end().isPresent() && options.run().isEmpty()) {
      throw holdsOther("the data of a promoted standby, or of a restore by version 0.3.0");
    }
  }

  private boolean isAnotherSourceThan(long source) {
    try {
      tail.refresh();
      return tail.clusterId() != source;
    } catch (BackupException e) {
      // Assume the same source if the source cannot be read, because the former cluster's archive
      // may have been deleted since this directory was finished.
      return false;
    }
  }

  private BackupException holdsOther(String content) {
    return new BackupException(
        BackupException.Reason.REFUSED,
        "["
            + directory
            + "] holds "
            + content
            + ". Nothing was changed. To use that data, start its node. Otherwise, choose a new or"
            + " empty directory.");
  }

  /**
   * Returns true if the archive appears to be able to replace this node's data. Otherwise, a
   * corrupt copy must be kept, because it may be the last copy and most of it is still intact.
   */
  private boolean canLoadAgain() {
    try {
      refresh();
      return replay.canLoadAgain();
    } catch (BackupException e) {
      return false;
    }
  }

  /**
   * Performs one step for a node that keeps corrupt databases. A database that was found to be
   * corrupt rejects all operations, even if most of its files are intact. The node therefore only
   * checks whether the archive can replace the data now, or whether a promotion has decided to
   * start the new cluster without this node.
   */
  private Next awaitReplacement() {
    isFrozen = coordination.isFrozen();
    decision = coordination.decision();
    if (decision.filter(it -> !it.cluster().has(directory.id())).isPresent()) {
      return joinWithoutData(decision.get());
    } else if (waitsForRetry()) {
      return idle();
    } else if (!canLoadAgain()) {
      return failed(damage.orElseThrow());
    }
    keepsDamage = false;
    replay.discardAll();
    problem =
        Optional.of(onDamage("The archive now has the data that is needed to replace the copy."));
    return idle();
  }

  private String onDamage(String reason) {
    damage =
        Optional.of(
            "This node's copy is damaged, and is being loaded again from the archive. " + reason);
    return damage.get();
  }

  private Next tryToAdvance() {
    try {
      return advance();
    } catch (BackupException e) {
      if (options.end().isPresent()) {
        throw e;
      }
      return failed(e.getMessage());
    }
  }

  private Next failed(String reason) {
    problem = Optional.of(reason);
    var doubled = retryPause.multipliedBy(2).plus(POLL_INTERVAL);
    retryPause = Collections.min(List.of(doubled, MAX_RETRY_PAUSE));
    sinceFailure.restart();
    return idle();
  }

  private Next advance() {
    if (keepsDamage && replay != null) {
      return awaitReplacement();
    }
    return switch (phase) {
      case JOINING -> join();
      case FOLLOWING -> follow();
      case FINISHING -> finish(decision.orElseThrow());
      case ENDED -> Next.END;
    };
  }

  private Next idle() {
    isIdle = true;
    return Next.after(isFrozen ? POLL_INTERVAL_WHILE_FROZEN : POLL_INTERVAL);
  }

  private Next busy() {
    isIdle = false;
    return Next.NOW;
  }

  private boolean waitsForRetry() {
    return !sinceFailure.hasPassed(retryPause);
  }

  private void succeeded() {
    problem = Optional.empty();
    retryPause = Duration.ZERO;
  }

  // The phase JOINING.

  private Next join() {
    plan = coordination.plan().orElseGet(this::propose);
    if (options.run().isEmpty() && !plan.options().equals(options.shared())) {
      throw coordination.inUse(
          "has the options `" + plan.options() + "`, and not `" + options.shared() + "`");
    }
    directory.requireSource(plan.source());
    if (options.run().isEmpty() && !hasCheckedCoordination) {
      coordination.requireConditionalWrites();
      hasCheckedCoordination = true;
    }
    decision = coordination.decision();
    if (decision.filter(it -> !it.cluster().has(directory.id())).isPresent()) {
      return joinWithoutData(decision.get());
    }
    decision.flatMap(StandbyCoordination.Decision::takeover).ifPresent(this::requireNotAbandoned);
    if (decision.isEmpty() && plan.end().isEmpty() && directory.hasBegunToFinish()) {
      throw new IllegalStateException(
          "["
              + directory
              + "] was being finished for an earlier promotion, and can't follow the archive any"
              + " more. Empty the directory, and repeat this command.");
    }
    if (plan.end().isPresent() && options.run().isEmpty()) {
      decision.ifPresent(this::requireRecentOrPublished);
    }
    reporter.announce(coordination.announce(options.self(), plan));
    var nodes = coordination.nodes(plan);
    succeeded();
    if (nodes.size() < plan.nodes()) {
      return idle();
    }
    var own =
        decision
            .map(it -> it.cluster().eventGroupsIn(directory.id()))
            .orElseGet(() -> plan.shape().groupsOn(options.self().asDirectory(), nodes));
    groups = new StandbyData.Groups(plan.shape().groups(), own);
    var eraser =
        new StandbyErasure(this::eraseWithin, environment.clock(), environment.compactions());
    replay =
        new StandbyReplay(
            environment.files(),
            directory.staged(),
            tail,
            plan.route(),
            groups,
            eraser,
            environment.clock());
    phase = decision.isPresent() ? Phase.FINISHING : Phase.FOLLOWING;
    return Next.NOW;
  }

  private void requireRecentOrPublished(StandbyCoordination.Decision decided) {
    if (coordination.reports(plan).stream()
        .noneMatch(it -> it.state() == StandbyReport.State.PROMOTED)) {
      decided.requireRecent(
          now(),
          directory,
          "If no node of the new cluster has been started, empty the directories of all nodes,"
              + " delete the folder standby/ in ["
              + coordination.store()
              + "], and repeat the commands. Otherwise, empty only this directory, and repeat"
              + " this command.");
    }
  }

  private StandbyCoordination.Plan propose() {
    tail.refresh();
    var end = options.end().map(tail::select);
    end.ifPresent(
        it -> RestoreCompleteness.require(tail, it.state(), options.target(), options.isShared()));
    var base = end.map(RestoreSource.Selection::base).orElseGet(() -> followed().newestBase());
    var shape = RestorePlan.shapeOf(base, options.target(), options.nodes());
    if (end.isEmpty()) {
      StandbyCoordination.requireFenceable(archive);
    }
    var id = UUID.randomUUID().toString();
    return coordination.propose(
        new StandbyCoordination.Plan(
            id,
            options.shared(),
            tail.clusterId(),
            options.nodes(),
            shape,
            end.map(RestoreSource.Selection::state),
            end.map(RestoreSource.Selection::route)));
  }

  /**
   * Finishes a directory that cannot be one of the directories with which the new cluster starts.
   * There are two cases. Either the decision does not list the directory, or the directory was
   * duplicated (for example from a disk snapshot), and the job on the duplicate has already claimed
   * the Raft peers that the decision assigns to the directory.
   *
   * <p>The node then normally joins the new cluster as a new node without data. Any data in the
   * directory is discarded, and no peers are created in it. Another directory may already run the
   * peers that this node would have held, and a second copy of a peer could vote twice in one term.
   */
  private Next joinWithoutData(StandbyCoordination.Decision decided) {
    try {
      // This call throws an IllegalStateException, which is not caught here, if the archive now
      // belongs to another cluster.
      refresh();
    } catch (BackupException e) {
      // Ignore the failure, because the former cluster's archive may have been deleted.
    }
    decided.takeover().ifPresent(this::requireNotAbandoned);
    if (!decided.cluster().shape().isCluster() || options.run().isPresent()) {
      throw coordination.inUse("was promoted in another directory");
    }
    directory.requirePreparedOnlyFor(decided.cluster());
    closeReplay();
    awaitRehearsal();
    if (!directory.isPrepared()) {
      directory.prepareWithoutData(decided.cluster());
    }
    decided.takeover().ifPresent(directory::saveTakeover);
    publish();
    return end(
        "The new cluster was created without ["
            + directory
            + "], so this directory has no data. Start a node on this directory. It joins the new"
            + " cluster as a new node.");
  }

  // The phase FOLLOWING.

  private Next follow() {
    replay.flushIfDue();
    if (options.run().isEmpty()) {
      replay.eraseIfDue();
    }
    erasure.ifPresent(segment -> replay.erase(segment, /* isFinal= */ false));
    if (plan.end().isEmpty() && scrub.advance(replay.stores())) {
      verifySnapshots();
    }
    var mayReadArchive = !waitsForRetry();
    if (isIdle || sincePoll.hasPassed(POLL_INTERVAL)) {
      poll(mayReadArchive);
    }
    if (decision.isPresent()) {
      phase = Phase.FINISHING;
      succeeded();
      isIdle = true;
      return Next.NOW;
    } else if (isFrozen || !mayReadArchive || goal.isEmpty()) {
      return idle();
    }
    var isFinal = plan.end().isPresent();
    if (isFinal) {
      // Copy the snapshots first, so that a corrupt snapshot fails the restore before the long
      // load.
      keepSnapshots(goal.get());
    }
    if (!replay.hasReached(goal.get(), isFinal)) {
      if (isIdle) {
        busyWithoutSnapshots.restart();
      }
      replay.advance(goal.get(), isFinal, this::onProgress);
      if (!isFinal && !replay.isLoading()) {
        replay.consistent().ifPresent(data -> keepSnapshotsWhileBehind(data.cut()));
      }
      succeeded();
      return busy();
    }
    keepSnapshots(goal.get());
    damage = Optional.empty();
    succeeded();
    if (isFinal) {
      report();
      new Promotion(archive, coordination, environment.clock(), () -> {}).decideIfComplete(tail);
    }
    return idle();
  }

  private void poll(boolean mayReadArchive) {
    sincePoll.restart();
    isFrozen = coordination.isFrozen();
    if (!isFrozen && mayReadArchive) {
      refresh();
      lookForErasure();
      var found = plan.end().map(ArchivedState::cut).or(() -> Optional.of(tail.end()));
      // Check for a freeze again after finding a new segment. A promotion first freezes the nodes
      // and then looks for the end of the archive. If there is still no freeze, a promotion that
      // can read the archive will therefore find this segment too. As a result, this node normally
      // does not advance beyond the promotion's cut.
      isFrozen = !found.equals(goal) && coordination.isFrozen();
      goal = isFrozen ? goal : found;
    }
    if (isFrozen || plan.end().isPresent()) {
      decision = coordination.decision();
    }
  }

  private Duration eraseWithin() {
    var ofCluster =
        tail instanceof ArchiveTail followed && options.end().isEmpty()
            ? followed.eraseWithin()
            : Optional.<Duration>empty();
    return Stream.concat(options.eraseWithin().stream(), ofCluster.stream())
        .min(Comparator.naturalOrder())
        .orElse(DEFAULT_ERASE_WITHIN);
  }

  private void lookForErasure() {
    if (plan.end().isEmpty() && sinceErasureLook.hasPassed(ERASURE_POLL_INTERVAL)) {
      sinceErasureLook.restart();
      erasure = OperatorNotes.ofErasures(archive).newest().map(OperatorNotes.Note::segmentAtMost);
    }
  }

  private void refresh() {
    tail.refresh();
    plan.requireSource(tail, coordination);
  }

  /**
   * Copies the snapshots of the groups that run an application's state machine from the archive to
   * this node, so that a promotion is possible even if the archive is lost. The method normally
   * looks for new snapshots only if the time of {@code cut} is in a different minute than at its
   * last check. Nodes that keep up with the archive therefore check at the same segments, and
   * usually have the same snapshots.
   */
  private void keepSnapshots(ArchiveCut cut) {
    var minute = cut.time().truncatedTo(ChronoUnit.MINUTES);
    if (minute.equals(snapshotsMinute) || !copiesSnapshots()) {
      return;
    }
    var version = plan.end().isPresent() ? "fixed" : followed().snapshotsVersion();
    if (!version.equals(snapshotsVersion)) {
      directory.keep(plan.end().orElseGet(() -> followed().newest()).snapshots());
    }
    snapshotsMinute = minute;
    snapshotsVersion = version;
  }

  /**
   * Does the work of {@link #keepSnapshots} for a node that may never rest at the end of the
   * archive. The newest snapshots would be ahead of such a node's events, so the node copies those
   * that belong to its own cut. It repeats a failed attempt only after the interval, because each
   * failure also pauses the segments.
   */
  private void keepSnapshotsWhileBehind(ArchiveCut cut) {
    var isFirstAttempt = directory.snapshots().isEmpty() && damage.isEmpty();
    if (isFirstAttempt || busyWithoutSnapshots.hasPassed(SNAPSHOT_INTERVAL_WHILE_BEHIND)) {
      busyWithoutSnapshots.restart();
      forgetSnapshotCheck();
      damage = isFirstAttempt ? Optional.of(NO_SNAPSHOTS) : damage;
      followed().snapshotsAt(cut).ifPresent(directory::keep);
      damage = damage.filter(it -> directory.snapshots().isEmpty());
    }
  }

  private void forgetSnapshotCheck() {
    snapshotsMinute = Instant.MIN;
    snapshotsVersion = "";
  }

  private void verifySnapshots() {
    var reason = directory.discardDamagedSnapshots();
    if (reason.isPresent()) {
      forgetSnapshotCheck();
      onDamage(reason.get());
      report();
    }
  }

  /**
   * Returns true if this node keeps local copies of the snapshots. A {@link LocalRestore} needs no
   * copies, because it reads the snapshots directly from its source before it publishes any
   * directory.
   */
  private boolean copiesSnapshots() {
    return options.run().isEmpty();
  }

  // The phase FINISHING.

  private Next finish(StandbyCoordination.Decision decided) {
    if (!decided.cluster().has(directory.id())) {
      return joinWithoutData(decided);
    }
    directory.requirePreparedOnlyFor(decided.cluster());
    if (!directory.isPrepared()) {
      var cut = decided.state().cut();
      if (waitsForRetry()) {
        return idle();
      } else if (!replay.hasReached(cut, /* isFinal= */ true)) {
        if (isIdle) {
          refresh();
        }
        replay.advance(cut, /* isFinal= */ true, this::onProgress);
        succeeded();
        return busy();
      }
      replay.discardNext();
      if (!hasErasedFor(decided)) {
        return idle();
      }
      if (copiesSnapshots()) {
        verifySnapshots();
        directory.keep(decided.state().snapshots());
      }
      verifyTables();
      decided.takeover().ifPresent(it -> requireConfirmed(it, decided.losses().isEmpty()));
      if (!coordination.mayFound(directory.id(), directory.token())) {
        return joinWithoutData(decided);
      }
      var erasures = RepeatedErasures.agree(tail, coordination, decided, options);
      directory.prepare(decided, replay.consistent().orElseThrow(), erasures);
      return busy();
    }
    directory.adopt(decided.cluster(), replay.consistent());
    closeReplay();
    awaitRehearsal();
    decided.takeover().ifPresent(directory::saveTakeover);
    publish();
    succeeded();
    damage = Optional.empty();
    if (plan.end().isPresent() && options.run().isEmpty()) {
      environment.out().accept(noteOnErasures(tail instanceof ArchiveTail));
    }
    return end(
        (plan.end().isPresent() ? "The restore is complete." : "The standby is promoted.")
            + " Start the node on ["
            + directory
            + "].");
  }

  /** Returns what the operator must know about erased data after a restore. */
  public static String noteOnErasures(boolean isOfArchive) {
    return isOfArchive
        ? "The entities whose erasure the archive has recorded stay erased. It has recorded"
            + " none from before the upgrade to 0.5.0."
        : StandbyCoordination.REPEAT_ERASURES;
  }

  private void publish() {
    if (plan.end().isPresent() && options.run().isEmpty()) {
      var time = plan.end().get().cut().time();
      directory.saveRestored(new StandbyDirectory.Restored(plan.source(), plan.options(), time));
    }
    directory.publish();
  }

  /**
   * Checks in the archive that the former cluster is still shut out, and throws if the archive
   * shows that the former cluster has been reopened.
   *
   * <p>The archive may give no answer, for example because it cannot be read. This method then
   * throws only if {@code isLossless} is true and the operator has not waived the confirmation with
   * {@code --force}.
   *
   * @param isLossless true if the decision lists no possible data loss. Such a promotion would lose
   *     data after all if the former cluster accepted further writes
   */
  private void requireConfirmed(ArchivedStops.Takeover takeover, boolean isLossless) {
    var holds = new ArchivedStops(archive).standingOf(takeover) == ArchivedStops.Standing.HOLDS;
    if (holds) {
      return;
    }
    requireNotAbandoned(takeover);
    if (isLossless && !coordination.isConfirmationWaived()) {
      throw new BackupException(
          BackupException.Reason.REFUSED,
          "This node can't complete the promotion, because the archive does not confirm that the"
              + " former cluster is still shut out. Repair the access to the archive. If the"
              + " archive is lost, run `pekko-raft backup promote --force`.");
    }
  }

  /**
   * Throws if the archive shows that the former cluster was reopened after the promotion. The check
   * passes if the archive cannot be read, because a failover must still work when the archive is
   * lost.
   */
  private void requireNotAbandoned(ArchivedStops.Takeover takeover) {
    if (new ArchivedStops(archive).standingOf(takeover) == ArchivedStops.Standing.VOID) {
      throw new IllegalStateException(
          "[" + directory + "] must not be used. " + coordination.abandonment());
    }
  }

  private boolean hasErasedFor(StandbyCoordination.Decision decided) {
    var isDone = decided.erasure().map(it -> replay.erase(it, /* isFinal= */ true)).orElse(true);
    if (!isDone && !hasAnnouncedErasure) {
      hasAnnouncedErasure = true;
      environment
          .out()
          .accept(
              "This node rewrites its files before it completes the promotion, to remove any data"
                  + " that was erased on the former cluster.");
    }
    return isDone;
  }

  /**
   * Verifies the checksums of a standby's database files one last time before the directory is
   * finished, as far as the time limit of {@link StandbyScrub#runLastPass} allows. An ordinary
   * restore skips this check, and relies on the checksums that it verified while loading the data.
   */
  private void verifyTables() {
    var unverified = plan.end().isEmpty() ? scrub.runLastPass(replay.stores()) : 0;
    if (unverified > 0) {
      environment
          .out()
          .accept(
              "To keep the failover short, "
                  + (1 + (unverified >> 20))
                  + " MiB of this node's files were left out of the final checksum verification."
                  + " The node's scrub begins to verify them within 5 minutes of the node's"
                  + " start.");
    }
  }

  private Next end(String line) {
    phase = Phase.ENDED;
    environment.out().accept(line);
    return Next.END;
  }

  // Reporting of the node's state.

  private void onProgress(BackupProgress progress) {
    environment.progress().accept(progress);
    problem = Optional.empty();
    report();
  }

  private void report() {
    var data =
        Optional.ofNullable(replay).flatMap(StandbyReplay::consistent).filter(it -> !keepsDamage);
    var snapshots =
        copiesSnapshots() ? directory.snapshots() : plan.end().map(ArchivedState::snapshots);
    var now = now();
    reporter.report(
        new StandbyReport(
            options.self(),
            directory.id(),
            state(),
            groups == null ? new TreeSet<>() : groups.own(),
            data.flatMap(it -> snapshots.map(saved -> new ArchivedState(it.cut(), saved))),
            0,
            isFrozen,
            problem.map(this::withDamage).or(() -> damage),
            now),
        () -> data.map(it -> it.offsetBound(now.plus(StandbyReport.SILENCE))).orElse(0L));
  }

  private String withDamage(String reason) {
    return damage.filter(it -> !it.equals(reason)).map(it -> it + " " + reason).orElse(reason);
  }

  private StandbyReport.State state() {
    if (phase == Phase.ENDED) {
      return StandbyReport.State.PROMOTED;
    } else if (replay == null) {
      return StandbyReport.State.WAITING;
    } else if (problem.isPresent()) {
      return StandbyReport.State.STALLED;
    }
    return replay.isLoading() ? StandbyReport.State.LOADING : StandbyReport.State.FOLLOWING;
  }

  private Instant now() {
    return Stopwatch.wallTime(environment.clock());
  }

  private void closeReplay() {
    if (replay != null) {
      replay.close();
      replay = null;
    }
  }

  /** Makes the data durable, so that the next run does not have to apply any segment again. */
  public void flush() {
    if (replay != null) {
      replay.flush();
    }
  }

  /** Closes this node, and deletes all files that it has not published. */
  void discard() {
    closeReplay();
    awaitRehearsal();
    directory.discard();
  }

  /**
   * Closes the databases and releases the directory. Unless {@link #flush} was called first, the
   * effect is the same as a crash.
   */
  @Override
  public void close() {
    closeReplay();
    awaitRehearsal();
    directory.close();
  }
}
