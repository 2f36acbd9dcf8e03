package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveDamage;
import io.pekkoraft.internal.recovery.archive.ScratchRestore;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupWriter;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Simulates an operator who follows the guide {@code docs/operations/disaster-recovery.md}, and
 * holds all clusters and standbys of one simulation. The methods correspond to steps of the guide,
 * and run the simulation until the step has completed.
 */
final class DisasterOperator {
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** The first cluster, whose methods also run the world. */
  final Hosts hosts;

  final List<DisasterCluster> clusters = new ArrayList<>();

  /** The standbys and restores that have not been deleted. */
  final List<SimulatedStandby> standbys = new ArrayList<>();

  private final Map<SimulatedStandby, DisasterCluster> successors = new HashMap<>();
  private final Path root;
  private final List<SimulatedCommand<?>> inspections = new ArrayList<>();
  private int createdStandbys;
  private int createdBackups;

  /** How far the clocks of the next successor are ahead. */
  Duration successorClockSkew = Duration.ZERO;

  /** The cluster to which the operator sends the clients. The others get writes nevertheless. */
  private DisasterCluster current;

  private DisasterOperator(Hosts hosts, Path root, String settings) {
    this.hosts = hosts;
    this.root = root;
    this.current = new DisasterCluster(hosts, "n");
    clusters.add(current);
    hosts.configure(settings);
    current.found();
  }

  /** Runs a scenario that begins with one cluster under load, which has a base backup. */
  static Hosts run(long seed, int groups, Consumer<DisasterOperator> scenario) {
    return run(seed, groups, "", scenario);
  }

  /** Like the other method, with further settings for the first cluster. */
  static Hosts run(long seed, int groups, String settings, Consumer<DisasterOperator> scenario) {
    try {
      var root = Files.createTempDirectory("pekko-raft-disaster");
      try {
        return Hosts.run(
            seed,
            SimulatedStandby.NODES,
            groups,
            hosts -> {
              var operator = new DisasterOperator(hosts, root, settings);
              try {
                scenario.accept(operator);
                hosts.runFor(Duration.ZERO); // Throws if the last check has failed.
              } finally {
                operator.standbys.forEach(SimulatedStandby::stop);
                operator.inspections.forEach(SimulatedCommand::kill);
              }
            });
      } finally {
        DataDirectory.deleteTree(root);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  DisasterCluster current() {
    return current;
  }

  // Waiting.

  /** Waits for a command, and returns whether it has succeeded in time. */
  boolean succeeds(CompletableFuture<?> command, Duration patience) {
    hosts.world().runUntil(command::isDone, hosts.time().plus(patience).toNanos());
    return command.isDone() && !command.isCompletedExceptionally();
  }

  /** Requires that a command succeeds, and returns its result. */
  <R> R require(String command, CompletableFuture<R> result) {
    hosts.await(command + " has ended", COMMAND_TIMEOUT, result::isDone);
    try {
      return result.join();
    } catch (CompletionException e) {
      throw new AssertionError(command + " has failed: " + e.getCause().getMessage(), e);
    }
  }

  /** Runs until a condition holds that is too expensive to check after each step. */
  boolean poll(BooleanSupplier condition, Duration patience) {
    var deadline = hosts.time().plus(patience);
    while (!condition.getAsBoolean()) {
      if (hosts.time().compareTo(deadline) >= 0) {
        return false;
      }
      hosts.runFor(POLL_INTERVAL);
    }
    return true;
  }

  // Single steps.

  /** Starts the commands of a standby or a restore on new directories. */
  SimulatedStandby begin(DisasterCluster source, SimulatedStandby.Options options) {
    var standby = new SimulatedStandby(source, "s" + ++createdStandbys, root, options);
    standbys.add(standby);
    standby.start();
    return standby;
  }

  /**
   * Runs {@code ctl backup}. The command may fail, but a backup that it has written must pass
   * {@code backup verify --restore}.
   */
  CompletableFuture<SimulatedStandby.Backup> backUp(DisasterCluster cluster) {
    var directory = root.resolve("backup-" + ++createdBackups);
    return cluster
        .streamBackup()
        .thenApply(stream -> {
          try {
            new BackupWriter(directory, Long.MAX_VALUE, progress -> {}, () -> false)
                .write(() -> new ByteArrayInputStream(stream));
            var backup = BackupDirectory.open(directory);
            backup.verify(progress -> {});
            newScratchRestore().drill(backup);
            return new SimulatedStandby.Backup(backup.store(), backup.folder());
          } catch (RuntimeException e) {
            hosts.world().fail(new AssertionError("The backup of " + cluster + " is unusable.", e));
            throw e;
          }
        });
  }

  /** Runs {@code backup verify} on an archive; with {@code --restore} if it is a drill. */
  CompletableFuture<?> verify(DisasterCluster cluster, boolean isDrill) {
    hosts.record("OPERATOR backup verify for " + cluster + (isDrill ? " --restore" : ""));
    var scratch = newScratchRestore();
    return inspect(
        cluster,
        archive ->
            isDrill
                ? scratch.drill(archive, hosts::wallTime)
                : archive.planner().verify(progress -> {}));
  }

  /**
   * Reads an entity from the archive as of a time after its event was acknowledged. The command may
   * refuse that time, but must not deny that the entity existed.
   */
  CompletableFuture<?> readEntity(DisasterCluster cluster, String id, Instant time) {
    hosts.record("OPERATOR reads " + id + " as of " + time + " from the archive of " + cluster);
    var scratch = newScratchRestore();
    var damage = new ArrayList<ArchiveDamage>();
    return inspect(
            cluster,
            archive ->
                scratch.entity(
                    archive.planner().reportingTo(damage::add), id, time, Long.MAX_VALUE))
        .whenComplete((entity, failure) -> {
          damage.forEach(cluster::reportDamage);
          if (failure instanceof BackupException
              && failure.getMessage().contains("has no entity")) {
            hosts.fail(
                "The archive of "
                    + cluster
                    + " lacks the acknowledged "
                    + id
                    + " at "
                    + time
                    + ".");
          }
        });
  }

  private <R> CompletableFuture<R> inspect(DisasterCluster cluster, Function<Archive, R> body) {
    var command =
        new SimulatedCommand<R>(
            hosts,
            "inspection-" + inspections.size(),
            own -> body.apply(new Archive(cluster.connect(own, cluster.archive.store(), 1))));
    inspections.add(command);
    return command.result();
  }

  private ScratchRestore newScratchRestore() {
    var files = new SimulatedFiles(hosts.world().random(), () -> false, () -> false);
    return new ScratchRestore(
        new ScratchArea(files, Path.of("/scratch"), bytes -> {}), progress -> {});
  }

  /** Starts a standby, and requires that its nodes follow the archive. */
  SimulatedStandby follow(DisasterCluster source, int groups, boolean meetsInArchive) {
    var standby =
        begin(source, new SimulatedStandby.Options(groups, Optional.empty(), meetsInArchive));
    if (!poll(standby::isFollowing, COMMAND_TIMEOUT)) {
      throw new AssertionError(standby + " does not follow the archive: " + standby.status());
    }
    return standby;
  }

  /** Stops a standby, and deletes its directories and its folder in the archive. */
  void delete(SimulatedStandby standby) {
    hosts.record("OPERATOR deletes " + standby);
    standby.stop();
    standbys.remove(standby);
    if (standby.options().meetsInArchive()) {
      var archive = standby.source.archive;
      archive.named("standby/").forEach(archive.archive().store()::delete);
    }
  }

  Optional<DisasterCluster> successorOf(SimulatedStandby standby) {
    return Optional.ofNullable(successors.get(standby));
  }

  /** Starts the nodes on the finished directories, and sends the clients there. */
  DisasterCluster startSuccessor(SimulatedStandby standby) {
    if (!successors.containsKey(standby)) {
      var name = Character.toString('a' + successors.size());
      var successor =
          new DisasterCluster(
              hosts.anotherCluster(name, SimulatedStandby.NODES, standby.options().groups()), name);
      hosts.record("OPERATOR starts " + successor + " on the directories of " + standby);
      successors.put(standby, successor);
      clusters.add(successor);
      if (!successorClockSkew.isZero()) {
        successor.hosts.all().forEach(host -> host.setClockSkew(successorClockSkew));
      }
      standby.oracle.isSucceededBy(successor.oracle);
      standby.oracle.started(successor.oracle, successor.startOn(standby.directories()));
      successor.beginLoad();
    }
    current = successors.get(standby);
    current.start();
    return current;
  }

  /** Sends the clients back to the source of a standby, and runs {@code ctl open --force} there. */
  CompletableFuture<?> goBackTo(DisasterCluster former) {
    current = former;
    former.start();
    return former.open(/* isForced= */ true);
  }

  // Procedures, which must succeed.

  /** Promotes a standby, and starts its cluster. */
  DisasterCluster promote(SimulatedStandby standby, boolean isForced) {
    require("backup promote", standby.promote(isForced).result());
    return finish(standby);
  }

  /** Waits for the nodes of a promoted standby or of a restore, and starts their cluster. */
  DisasterCluster finish(SimulatedStandby standby) {
    hosts.await("the nodes of " + standby + " are finished", COMMAND_TIMEOUT, standby::isFinished);
    return startSuccessor(standby);
  }

  DisasterCluster failOverAsPlanned(SimulatedStandby standby) {
    require("ctl close", standby.source.close());
    var successor = promote(standby, /* isForced= */ false);
    assertThat(standby.oracle.lastReport().isLossless())
        .as("a planned failover is lossless")
        .isTrue();
    return successor;
  }
}
