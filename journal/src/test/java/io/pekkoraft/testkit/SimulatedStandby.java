package io.pekkoraft.testkit;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.MemoryStore;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.archive.SingleBackup;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.recovery.standby.LocalRestore;
import io.pekkoraft.internal.recovery.standby.Promotion;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination;
import io.pekkoraft.internal.recovery.standby.StandbyStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;

/**
 * Simulates the three machines of a standby or a restore, and runs the commands {@code backup
 * restore} and {@code backup promote} for them. A standby is a set of data directories that follows
 * a cluster's archive until it is promoted to a new cluster. The commands use the production {@link
 * Standby} and {@link Promotion}, and pass the results that they would print to the {@link
 * DisasterOracle}.
 */
final class SimulatedStandby {
  static final int NODES = 3;

  private static final Duration PROMOTION_PAUSE = Duration.ofMillis(200);

  /** Each switch to another thread costs time, and the nodes poll all the time. */
  private static final double INTERLEAVING_OF_NODES = 0.1;

  final DisasterCluster source;
  final DisasterOracle.Failover oracle;
  final List<Machine> machines = new ArrayList<>();

  /** The option of the commands that start from now on. */
  Duration eraseWithin = Duration.ofDays(7);

  private final Hosts hosts;
  private final String name;
  private final Path root;
  private final Options options;
  private final ObjectStore coordination;
  private final Instant createdAt;
  private final List<SimulatedCommand<?>> promotions = new ArrayList<>();
  private int directories;
  private int lostDisks;

  /** How many directories the new cluster is founded with. */
  private int founders = NODES;

  /**
   * @param groups the number of event groups of the new cluster
   * @param end the time to restore; empty to follow the archive
   * @param meetsInArchive false to pass a new location as {@code --coordination}
   * @param backup a single backup to restore, whose time is {@code end}; empty to read the archive
   * @param offset the last offset before {@code end}, to pass it as {@code --offset} instead of the
   *     time
   * @param isLocal whether one command writes all directories
   */
  record Options(
      int groups,
      Optional<Instant> end,
      boolean meetsInArchive,
      Optional<Backup> backup,
      Optional<Long> offset,
      boolean isLocal) {
    Options(int groups, Optional<Instant> end, boolean meetsInArchive) {
      this(groups, end, meetsInArchive, Optional.empty(), Optional.empty(), false);
    }

    /** Restores the last base backup of a cluster as a single backup; empty if it has none. */
    static Optional<Options> ofBackup(DisasterCluster cluster, int groups, boolean isLocal) {
      var store = cluster.archive.store();
      return cluster.archive.named(BackupDirectory.CHECKSUMS).stream()
          .filter(file -> file.contains("/base-"))
          .reduce((earlier, later) -> later)
          .map(file -> file.substring(0, file.length() - BackupDirectory.CHECKSUMS.length()))
          .map(folder -> ofBackup(new Backup(store, folder), groups, isLocal));
    }

    static Options ofBackup(Backup backup, int groups, boolean isLocal) {
      var time = new BackupDirectory(backup.store(), backup.folder()).info().time();
      return new Options(
          groups, Optional.of(time), false, Optional.of(backup), Optional.empty(), isLocal);
    }
  }

  /** The location of a single backup. */
  record Backup(ObjectStore store, String folder) {
    /** Leaves out the store, because the path of a temporary directory differs in each run. */
    @Override
    public String toString() {
      return folder.isEmpty() ? "the result of ctl backup" : folder;
    }
  }

  /**
   * @param root a real directory for the files that are not simulated
   */
  SimulatedStandby(DisasterCluster source, String name, Path root, Options options) {
    this.source = source;
    this.hosts = source.hosts;
    this.name = name;
    this.root = root;
    this.options = options;
    this.oracle = source.oracle.watch(name);
    this.coordination = options.meetsInArchive() ? source.archive.store() : new MemoryStore();
    this.createdAt = hosts.wallTime();
    for (var number = 1; number <= (options.isLocal() ? 1 : NODES); number++) {
      machines.add(new Machine(name + "-" + number));
    }
  }

  /** A future node, on which {@code backup restore} runs. */
  final class Machine {
    private final String node;
    private RestoredDirectory directory = newDirectory();

    /** The directories of the other nodes, if one command writes all of them. */
    private List<RestoredDirectory> others = othersBeside(directory);

    private Optional<SimulatedCommand<?>> command = Optional.empty();
    private boolean isInterrupted;

    private Machine(String node) {
      this.node = node;
    }

    /** Runs the command, unless it is running. */
    SimulatedCommand<?> start() {
      if (!isRunning()) {
        var started =
            new SimulatedCommand<Boolean>(
                hosts, node, options.isLocal() ? this::restoreAll : this::restore);
        for (var each : all()) {
          each.dropDatabasesIfDeleted();
          each.useBy(started);
        }
        isInterrupted = false;
        command = Optional.of(started);
        started.result().thenRun(SimulatedStandby.this::onNodeFinished);
      }
      return command.orElseThrow();
    }

    private List<RestoredDirectory> all() {
      return Stream.concat(Stream.of(directory), others.stream()).toList();
    }

    private RestoreSource sourceFor(SimulatedCommand<?> own) {
      var location = options.backup().map(Backup::store).orElse(source.archive.store());
      var store = source.connect(own, location, INTERLEAVING_OF_NODES);
      return options.backup().isPresent()
          ? new SingleBackup(new BackupDirectory(store, options.backup().get().folder()))
          : new ArchiveTail(new Archive(store));
    }

    private Optional<RestorePoint> point() {
      if (options.offset().isPresent()) {
        return options.offset().map(RestorePoint.AtOffset::new);
      }
      return options
          .end()
          .map(
              time -> options.backup().isPresent() ? RestorePoint.newest() : RestorePoint.at(time));
    }

    private FounderStorage openJournal(Path path) {
      var owner = all().stream().filter(it -> path.startsWith(it.path())).findFirst();
      return owner.orElseThrow().openJournal(path);
    }

    private boolean restoreAll(SimulatedCommand<?> own) {
      var paths = all().stream().map(RestoredDirectory::path).toList();
      var restore =
          new LocalRestore(
              () -> sourceFor(own),
              point().orElseThrow(),
              RestoreTarget.of(paths).withGroups(options.groups()),
              new Standby.Environment(
                  directory.files(),
                  this::openJournal,
                  own.clock(),
                  Runnable::run,
                  own::print,
                  progress -> {}));
      try {
        while (!restore.step().equals(BackgroundJob.Next.END)) {
          own.sleep(Duration.ofMillis(1));
          own.crashPoint();
        }
        return true;
      } finally {
        restore.close();
      }
    }

    private boolean restore(SimulatedCommand<?> own) {
      var target = RestoreTarget.of(List.of(directory.path())).withGroups(options.groups());
      var standby =
          new Standby(
              sourceFor(own),
              new StandbyCoordination(source.connect(own, coordination, INTERLEAVING_OF_NODES)),
              new Standby.Options(directory.path(), node, "", NODES, target, point(), eraseWithin),
              new Standby.Environment(
                  directory.files(),
                  directory::openJournal,
                  own.clock(),
                  Runnable::run,
                  own::print,
                  progress -> {}));
      try {
        while (standby.step() instanceof BackgroundJob.Next.After next) {
          // Even a busy node takes some time, so that an endless loop does not stop the world.
          own.sleep(next.delay().plusMillis(1));
          if (isInterrupted) {
            standby.flush();
            throw new CancellationException("The command was interrupted.");
          }
        }
        return true;
      } finally {
        standby.close();
      }
    }

    boolean isRunning() {
      return command.filter(SimulatedCommand::isRunning).isPresent();
    }

    /** Whether the last command has said that the node can start. */
    boolean isFinished() {
      return command.filter(SimulatedCommand::hasSucceeded).isPresent();
    }

    void kill() {
      command.ifPresent(SimulatedCommand::kill);
    }

    /** Like Ctrl-C. */
    void interrupt() {
      hosts.record("OPERATOR interrupts " + node);
      isInterrupted = true;
    }

    void losePower() {
      kill();
      hosts.record("FAULT " + node + " loses power");
      directory.files().losePower();
    }

    void flipBit() {
      hosts.record("FAULT a bit flips in a table of " + node);
      directory.flipBit(hosts.random());
    }

    void loseDisk() {
      kill();
      hosts.record("FAULT " + node + " gets an empty directory");
      lostDisks++;
      directory = newDirectory();
      others = othersBeside(directory);
      command = Optional.empty();
    }
  }

  private List<RestoredDirectory> othersBeside(RestoredDirectory first) {
    return Stream.generate(
            () -> new RestoredDirectory(root.resolve(name + "-" + ++directories), first))
        .limit(options.isLocal() ? NODES - 1 : 0)
        .toList();
  }

  private RestoredDirectory newDirectory() {
    return new RestoredDirectory(
        root.resolve(name + "-" + ++directories),
        hosts.world().random(),
        hosts.host(1).process().system());
  }

  /** Runs {@code backup restore} on each machine on which it is not running. */
  void start() {
    hosts.record("OPERATOR backup restore for " + this + " of " + source + " with " + options);
    machines.forEach(Machine::start);
  }

  /** Kills all commands. */
  void stop() {
    machines.forEach(Machine::kill);
    promotions.forEach(SimulatedCommand::kill);
  }

  /** The guide tells the operator to stop the former cluster before a restored one starts. */
  private void onNodeFinished() {
    if (options.end().isPresent() && isFinished() && !oracle.hasReport()) {
      oracle.reported(
          new DisasterOracle.Report(
              createdAt,
              hosts.wallTime(),
              createdAt,
              options.end().get(),
              Optional.empty(),
              0,
              /* isLossless= */ false,
              /* warnsOfFormer= */ true));
    }
  }

  SimulatedCommand<?> promote(boolean isForced) {
    hosts.record("OPERATOR backup promote " + this + (isForced ? " --force" : ""));
    var startedAt = hosts.wallTime();
    var command =
        new SimulatedCommand<StandbyCoordination.Decision>(
            hosts,
            name + "-promote",
            own ->
                new Promotion(
                        new Archive(source.connect(own, source.archive.store(), 1)),
                        new StandbyCoordination(source.connect(own, coordination, 1)),
                        own.clock(),
                        () -> own.sleep(PROMOTION_PAUSE))
                    .run(isForced));
    command
        .result()
        .thenAccept(decision -> {
          founders = decision.cluster().directories().size();
          var report = reportOf(decision, startedAt);
          command.print("promoted: " + report + " " + decision.losses());
          oracle.reported(report);
        })
        .exceptionally(failure -> {
          if (command.hasSucceeded()) {
            hosts.world().fail(failure);
          }
          return null;
        });
    promotions.add(command);
    return command;
  }

  /** The values behind the lines that {@code backup promote} prints. */
  private DisasterOracle.Report reportOf(StandbyCoordination.Decision decision, Instant startedAt) {
    var state = decision.state();
    return new DisasterOracle.Report(
        startedAt,
        hosts.wallTime(),
        decision.cluster().time(),
        state.cut().time(),
        Optional.ofNullable(state.snapshots().machines().get("tickets")).map(it -> it.time()),
        state.cut().offset(),
        decision.losses().isEmpty(),
        !decision.isFormerShutOut());
  }

  /** What {@code backup standby} shows; empty if that command fails. */
  Optional<StandbyStatus> status() {
    try {
      return Optional.of(
          StandbyStatus.read(
              new StandbyCoordination(coordination),
              new Archive(source.archive.store()),
              hosts.wallTime()));
    } catch (BackupException e) {
      return Optional.empty();
    }
  }

  boolean isFollowing() {
    return status().filter(it -> it.problems(Optional.empty()).isEmpty()).isPresent();
  }

  boolean isFinished() {
    return machines.stream().allMatch(Machine::isFinished);
  }

  /** Whether a majority of the founders still have their finished directories. */
  boolean hasQuorum() {
    return 2 * directories().stream().filter(RestoredDirectory::hasPeers).count() > founders;
  }

  int lostDisks() {
    return lostDisks;
  }

  List<RestoredDirectory> directories() {
    return machines.stream().flatMap(it -> it.all().stream()).toList();
  }

  Options options() {
    return options;
  }

  @Override
  public String toString() {
    return name;
  }
}
