package io.pekkoraft.testkit;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A random simulation in which an operator issues disaster recovery commands while hosts, standbys
 * and the archive fail. The {@link DisasterOracle} checks what the commands report. At the end the
 * faults stop, and the procedure in the disaster recovery guide must restore service.
 *
 * <p>Independent random commands would rarely get as far as a second failover, so the operator
 * mostly follows a procedure from the guide, but may skip a step, repeat it, or continue without
 * waiting for it.
 */
public final class DisasterChaos {
  private static final int ROUNDS = 6;
  private static final int MAX_CLUSTERS = 4;
  private static final int MAX_STANDBYS = 2;
  private static final Duration PATIENCE = Duration.ofSeconds(15);
  private static final Duration MAX_FAULT = Duration.ofSeconds(8);

  /** A standby that pauses falls behind the expiry, and has to load a newer base backup. */
  private static final String SHORT_RETENTION =
      "pekko-raft.archive { base-interval = 10s, retention = 15s }";

  private final DisasterOperator operator;
  private final Hosts hosts;
  private final SplittableRandom random;
  private final List<Fault> hostFaults;

  // Each run draws its own rates, because frequent faults would hide the bugs of long procedures.
  private final double faultRate;
  private final double mistakeRate;

  private DisasterChaos(DisasterOperator operator) {
    this.operator = operator;
    this.hosts = operator.hosts;
    this.random = hosts.world().random();
    // The oracle needs correct clocks, and the first entry of a restored log can't be lost.
    this.hostFaults =
        hosts
            .faults()
            .someOf(
                Fault.ALL.stream()
                    .filter(it -> !it.changesClock() && it != Fault.LOST_END_OF_LOG)
                    .toList());
    this.faultRate = hosts.anyOf(List.of(0.0, 0.2, 0.5));
    this.mistakeRate = hosts.anyOf(List.of(0.05, 0.15, 0.3));
  }

  /**
   * An odd seed begins with one event group, and an even one with two. With every third seed, the
   * first archive expires within seconds.
   */
  public static Hosts run(long seed) {
    return DisasterOperator.run(
        seed,
        seed % 2 == 0 ? 2 : 1,
        seed % 3 == 0 ? SHORT_RETENTION : "",
        operator -> {
          var chaos = new DisasterChaos(operator);
          for (var round = 0; round < ROUNDS; round++) {
            chaos.runProcedure();
          }
          chaos.restoreService();
        });
  }

  private boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  private void pause(int maxSeconds) {
    hosts.runFor(hosts.upTo(Duration.ofSeconds(maxSeconds)));
  }

  // The procedures.

  private void runProcedure() {
    var cluster = operator.current();
    switch (random.nextInt(16)) {
      case 0, 1, 2 -> failOverAsPlanned(cluster);
      case 3, 4 -> failOverByForce(cluster);
      case 5, 6 -> abandonFailover();
      case 7, 8 -> erase(cluster);
      case 9 -> restore(cluster);
      case 10 -> promoteTwoStandbys(cluster);
      case 11 -> pauseStandby(cluster);
      case 12 -> backUpAndRestore(cluster);
      case 13, 14 -> inspectArchive(cluster);
      default -> IntStream.range(0, 4).forEach(count -> step(this::anyCommand));
    }
    pause(3);
  }

  /** Runs a step of a procedure, unless the operator makes a mistake. Faults come at any time. */
  private void step(Supplier<CompletableFuture<?>> command) {
    if (chance(faultRate)) {
      hosts.later(
          hosts.upTo(Duration.ofMillis(hosts.anyOf(List.of(1, 300, 2000)))), this::injectFault);
    }
    if (!chance(mistakeRate)) {
      if (!operator.succeeds(command.get(), PATIENCE) && random.nextBoolean()) {
        pause(5);
        operator.succeeds(command.get(), PATIENCE);
      }
      return;
    }
    switch (random.nextInt(4)) {
      case 0 -> hosts.record("OPERATOR skips a step");
      case 1 -> command.get();
      case 2 -> {
        command.get();
        pause(1);
        operator.succeeds(command.get(), PATIENCE);
      }
      default -> {
        var first = command.get();
        hosts.runFor(hosts.upTo(Duration.ofMillis(500)));
        operator.succeeds(CompletableFuture.allOf(first, anyCommand()), PATIENCE);
      }
    }
  }

  private void failOverAsPlanned(DisasterCluster cluster) {
    var standby = standbyOf(cluster);
    step(cluster::close);
    step(() -> promote(standby, /* isForced= */ false));
    startSuccessor(standby);
  }

  private void failOverByForce(DisasterCluster cluster) {
    var standby = standbyOf(cluster);
    pause(5);
    switch (random.nextInt(5)) {
      case 0 -> cluster.stop();
      case 1 -> cluster.destroy();
      case 2 -> {
        cluster.destroy();
        if (!standby.options().meetsInArchive() && !cluster.isArchiveLost()) {
          cluster.loseArchive();
        }
      }
      case 3 -> {
        if (!standby.options().meetsInArchive() && chance(0.5)) {
          cluster.loseArchive();
        }
      }
      default -> hosts.record(cluster + " only seems to be down");
    }
    step(() -> promote(standby, /* isForced= */ true));
    startSuccessor(standby);
    if (cluster.isRunning() && chance(0.3)) {
      hosts.runFor(DisasterOracle.SHUT_OUT_DELAY.plusSeconds(5));
    }
  }

  /** Goes back to the source of a promoted standby. The operator may keep that standby. */
  private void abandonFailover() {
    var promoted =
        operator.standbys.stream()
            .filter(it -> it.oracle.hasReport() && !it.source.isDestroyed())
            .toList();
    if (promoted.isEmpty()) {
      failOverAsPlanned(operator.current());
      return;
    }
    var standby = hosts.anyOf(promoted);
    if (!chance(mistakeRate)) {
      standby.stop();
      operator.successorOf(standby).ifPresent(DisasterCluster::stop);
    }
    step(() -> operator.goBackTo(standby.source));
    pause(5);
    switch (random.nextInt(4)) {
      case 0 -> operator.delete(standby);
      case 1 -> standby.machines.forEach(SimulatedStandby.Machine::loseDisk);
      default -> {}
    }
    if (random.nextBoolean()) {
      failOverAsPlanned(standby.source);
    }
  }

  private void pauseStandby(DisasterCluster cluster) {
    var standby = standbyOf(cluster);
    standby.machines.stream()
        .filter(it -> chance(0.7))
        .forEach(SimulatedStandby.Machine::interrupt);
    pause(50);
    standby.start();
  }

  private void erase(DisasterCluster cluster) {
    if (random.nextBoolean()) {
      standbyOf(cluster);
    }
    var customer = cluster.addCustomer();
    if (operator.succeeds(customer, PATIENCE)) {
      pause(4);
      step(customer.join());
      if (chance(0.3)) {
        step(cluster::requestBase);
      }
    }
  }

  private void restore(DisasterCluster cluster) {
    List<RestorableRange> ranges;
    try {
      ranges = new Archive(cluster.archive.store()).planner().ranges();
    } catch (BackupException e) {
      return;
    }
    if (!ranges.isEmpty()) {
      var range = hosts.anyOf(ranges);
      var time =
          range
              .first()
              .plusMillis(
                  random.nextLong(1 + Duration.between(range.first(), range.last()).toMillis()));
      var isLocal = random.nextBoolean();
      var options = optionsFor(cluster, Optional.of(time));
      if (chance(0.3)) {
        try {
          options =
              SimulatedStandby.Options.ofBackup(cluster, options.groups(), isLocal).orElse(options);
        } catch (BackupException e) {
          return;
        }
      } else {
        options =
            new SimulatedStandby.Options(
                options.groups(),
                options.end(),
                options.meetsInArchive() && !isLocal,
                Optional.empty(),
                chance(0.4) ? offsetAt(cluster, time) : Optional.empty(),
                isLocal);
      }
      restore(cluster, options);
    }
  }

  private void restore(DisasterCluster cluster, SimulatedStandby.Options options) {
    var restore = begin(cluster, options);
    step(() -> CompletableFuture.completedFuture(restore));
    startSuccessor(restore);
  }

  private static Optional<Long> offsetAt(DisasterCluster cluster, Instant time) {
    try {
      return Optional.of(
          new Archive(cluster.archive.store()).planner().to(RestorePoint.at(time)).offset());
    } catch (BackupException e) {
      return Optional.empty();
    }
  }

  private void backUpAndRestore(DisasterCluster cluster) {
    var backups = new ArrayList<SimulatedStandby.Backup>();
    step(() -> operator.backUp(cluster).thenAccept(backups::add));
    pause(3);
    if (!backups.isEmpty()) {
      var groups = optionsFor(cluster, Optional.empty()).groups();
      restore(
          cluster,
          SimulatedStandby.Options.ofBackup(hosts.anyOf(backups), groups, random.nextBoolean()));
    }
  }

  /**
   * The commands that read the archive while the cluster goes on. Some times are not restorable.
   */
  private void inspectArchive(DisasterCluster cluster) {
    step(() -> requireNoFalseAlarm(operator.verify(cluster, /* isDrill= */ false)));
    step(() -> requireNoFalseAlarm(operator.verify(cluster, /* isDrill= */ true)));
    var time =
        hosts
            .wallTime()
            .minus(hosts.upTo(Duration.ofSeconds(hosts.anyOf(List.of(2, 10, 40)))))
            .truncatedTo(ChronoUnit.MILLIS);
    cluster
        .oracle
        .lastEntityBefore(time)
        .ifPresent(id -> step(() -> requireNoFalseAlarm(operator.readEntity(cluster, id, time))));
  }

  /** In a run without faults, no command may call the archive damaged. */
  private CompletableFuture<?> requireNoFalseAlarm(CompletableFuture<?> command) {
    return command.whenComplete((result, failure) -> {
      var cause = failure instanceof CompletionException ? failure.getCause() : failure;
      if (faultRate == 0
          && cause instanceof BackupException e
          && e.reason() == BackupException.Reason.DAMAGED) {
        hosts.fail("A command reports damage, although no fault has occurred: " + e.getMessage());
      }
    });
  }

  private void promoteTwoStandbys(DisasterCluster cluster) {
    var both = List.of(standbyOf(cluster), awaitFollowing(begin(cluster, Optional.empty())));
    step(cluster::close);
    both.forEach(standby -> step(() -> promote(standby, chance(0.2))));
    both.forEach(this::startSuccessor);
  }

  /** Any command for any cluster or standby, whether or not it makes sense now. */
  private CompletableFuture<?> anyCommand() {
    var cluster = chance(0.7) ? operator.current() : hosts.anyOf(operator.clusters);
    var kind = random.nextInt(operator.standbys.isEmpty() ? 5 : 9);
    return switch (kind) {
      case 0 -> cluster.close();
      case 1, 2 -> cluster.open(/* isForced= */ false);
      case 3 -> cluster.open(/* isForced= */ true);
      case 4 -> cluster.requestBase();
      case 5, 6, 7 -> promote(hosts.anyOf(operator.standbys), /* isForced= */ kind == 7);
      default ->
          hosts.anyOf(hosts.anyOf(operator.standbys).machines).start().result().thenRun(() -> {});
    };
  }

  // The standbys.

  /** A standby that the cluster already has, or a new one. */
  private SimulatedStandby standbyOf(DisasterCluster cluster) {
    var existing =
        operator.standbys.stream()
            .filter(it -> it.source == cluster && it.options().end().isEmpty())
            .toList();
    var standby =
        existing.isEmpty() || chance(0.15)
            ? begin(cluster, Optional.empty())
            : hosts.anyOf(existing);
    standby.start();
    return awaitFollowing(standby);
  }

  private SimulatedStandby awaitFollowing(SimulatedStandby standby) {
    if (!chance(mistakeRate)) {
      operator.poll(() -> standby.isFollowing() || standby.isFinished(), PATIENCE);
    }
    return standby;
  }

  private SimulatedStandby begin(DisasterCluster cluster, Optional<Instant> end) {
    return begin(cluster, optionsFor(cluster, end));
  }

  /** Also deletes the oldest standby of the cluster, if that has too many. */
  private SimulatedStandby.Options optionsFor(DisasterCluster cluster, Optional<Instant> end) {
    var others = operator.standbys.stream().filter(it -> it.source == cluster).toList();
    if (others.size() == MAX_STANDBYS) {
      operator.delete(others.get(0));
    }
    var isArchiveFree =
        operator.standbys.stream()
            .noneMatch(it -> it.source == cluster && it.options().meetsInArchive());
    var groups = random.nextBoolean() ? cluster.hosts.groups() : random.nextInt(1, 4);
    return new SimulatedStandby.Options(groups, end, isArchiveFree && random.nextBoolean());
  }

  private SimulatedStandby begin(DisasterCluster cluster, SimulatedStandby.Options options) {
    var standby = operator.begin(cluster, options);
    if (chance(faultRate)) {
      crashSoon(hosts.anyOf(standby.machines));
    }
    if (chance(0.3)) {
      standby.eraseWithin = Duration.ofSeconds(40);
    }
    return standby;
  }

  private CompletableFuture<?> promote(SimulatedStandby standby, boolean isForced) {
    if (!operator.standbys.contains(standby) || standby.options().isLocal()) {
      return CompletableFuture.completedFuture(standby);
    }
    var command = standby.promote(isForced);
    if (chance(faultRate)) {
      command.crashAfter(random.nextInt(250));
    }
    if (chance(faultRate)) {
      command.result().thenRun(() -> crashSoon(hosts.anyOf(standby.machines)));
    }
    return command.result();
  }

  /** Starts the new cluster if the commands have said so. The former one may keep running. */
  private void startSuccessor(SimulatedStandby standby) {
    var isRestore = standby.options().end().isPresent();
    if (!operator.standbys.contains(standby)
        || !(isRestore || standby.oracle.hasReport())
        || chance(mistakeRate)) {
      return;
    }
    if (!operator.poll(standby::isFinished, Duration.ofSeconds(3))) {
      standby.start();
    }
    var isStarted = operator.successorOf(standby).isPresent();
    // With a majority of its disks lost, the new cluster does not have the data any more.
    if (operator.poll(standby::isFinished, PATIENCE)
        && (standby.lostDisks() == 0 || standby.hasQuorum())
        && (isStarted || operator.clusters.size() < MAX_CLUSTERS)) {
      // A run would take too long with more than two running clusters.
      operator.clusters.stream()
          .filter(it -> it.isRunning() && (it != standby.source || isRestore || chance(0.3)))
          .forEach(DisasterCluster::stop);
      operator.startSuccessor(standby);
    }
  }

  // The faults.

  private void injectFault() {
    var cluster = operator.current();
    var duration = hosts.upTo(MAX_FAULT);
    var kind = random.nextInt(3);
    if (kind == 0 && cluster.isRunning()) {
      cluster.oracle.expectFaultsUntil(hosts.wallTime().plus(duration));
      cluster
          .hosts
          .faults()
          .inject(hosts.anyOf(hostFaults), hosts.anyOf(cluster.hosts.all()), duration);
    } else if (kind == 1 && !operator.standbys.isEmpty()) {
      disturbStandby(hosts.anyOf(operator.standbys));
    } else if (!cluster.isArchiveLost()) {
      cluster.oracle.expectFaultsUntil(hosts.wallTime().plus(duration));
      disturbArchive(cluster);
      hosts.later(
          duration,
          () -> {
            hosts.record("FAULT the archive of " + cluster + " is healthy again");
            cluster.healArchive();
          });
    }
  }

  private void disturbStandby(SimulatedStandby standby) {
    var machine = hosts.anyOf(standby.machines);
    if (machine.isRunning() && standby.lostDisks() == 0 && chance(0.2)) {
      machine.loseDisk();
      machine.start();
    } else if (machine.isRunning() && chance(0.2)) {
      // A standby finds the damage when it opens or scrubs the table. The restart comes sooner.
      machine.flipBit();
      machine.kill();
      machine.start();
    } else {
      crashSoon(machine);
    }
  }

  /** Lets a command crash at one of its next accesses. Its supervisor restarts it. */
  private void crashSoon(SimulatedStandby.Machine machine) {
    if (!machine.isRunning()) {
      return;
    }
    var command = machine.start();
    command.crashAfter(random.nextInt(1 << random.nextInt(3, 9)));
    command
        .result()
        .exceptionally(failure -> {
          if (random.nextBoolean()) {
            machine.losePower();
          }
          hosts.later(
              hosts.upTo(Duration.ofSeconds(3)),
              () -> {
                if (operator.standbys.stream().anyMatch(it -> it.machines.contains(machine))) {
                  machine.start();
                }
              });
          return null;
        });
  }

  private enum ArchiveFault {
    UNREACHABLE,
    FAILING_REQUESTS,
    SLOW,
    LATE_UPLOADS,
    LOST_REPLIES,
    CONFLICTS,
    CACHED_ABSENT_NAMES,
    READ_ONLY,
    NOT_MOUNTED,
    WRONG_LISTINGS,
    CORRUPT_OBJECT
  }

  private void disturbArchive(DisasterCluster cluster) {
    var archive = cluster.archive;
    var fault = hosts.anyOf(List.of(ArchiveFault.values()));
    hosts.record("FAULT the archive of " + cluster + " is " + fault);
    switch (fault) {
      case UNREACHABLE -> archive.failWhen(() -> true);
      case FAILING_REQUESTS -> archive.failWhen(() -> random.nextInt(50) == 0);
      case SLOW -> cluster.slowArchiveDown(Duration.ofMillis(400));
      case LATE_UPLOADS -> archive.delayUploadsWhen(() -> random.nextInt(4) == 0);
      case LOST_REPLIES -> archive.loseRepliesWhen(() -> random.nextInt(4) == 0);
      case CONFLICTS -> archive.conflictWhen(() -> random.nextInt(3) == 0);
      case CACHED_ABSENT_NAMES -> cluster.cacheAbsentNames();
      case READ_ONLY -> cluster.makeArchiveReadOnly();
      case NOT_MOUNTED -> archive.unmount();
      case WRONG_LISTINGS -> archive.spoilListings();
      case CORRUPT_OBJECT -> {
        var kind = hosts.anyOf(List.of("", "", "manifest", "segment", "machines", "stops/"));
        var names = archive.named(kind).stream().filter(it -> !it.startsWith("standby/")).toList();
        if (!names.isEmpty()) {
          var name = random.nextBoolean() ? names.get(names.size() - 1) : hosts.anyOf(names);
          hosts.record("FAULT a bit flips in " + name);
          archive.corrupt(name, random);
        }
      }
    }
  }

  // The end.

  /** The faults stop. If the data still exists, the guide must lead to a cluster that serves. */
  private void restoreService() {
    hosts.record("OPERATOR follows the guide from now on");
    hosts.runFor(Duration.ofSeconds(2));
    var cluster = operator.current();
    operator.clusters.stream().filter(it -> it != cluster).forEach(DisasterCluster::stop);
    cluster.hosts.faults().awaitEnd();
    operator.clusters.forEach(DisasterCluster::healArchive);
    if (cluster.isDestroyed() && cluster.isArchiveLost()) {
      promoteWithoutArchive(cluster);
      return;
    }
    List.copyOf(operator.standbys).forEach(operator::delete);
    if (cluster.isDestroyed()) {
      operator.promote(
          operator.follow(cluster, cluster.hosts.groups(), true), /* isForced= */ true);
      return;
    } else if (cluster.isArchiveLost()) {
      cluster.restartWithoutFinalSegment();
      cluster.requireWrites();
      return;
    }
    // Commands from before may still be running, so the operator may have to repeat this one.
    if (!operator.poll(
        () ->
            operator.succeeds(operator.goBackTo(cluster), PATIENCE)
                && operator.succeeds(
                    cluster.appendEvent(hosts.anyOf(cluster.hosts.all())), PATIENCE),
        Duration.ofMinutes(2))) {
      throw new AssertionError(cluster + " can't be opened.");
    }
    cluster.hosts.settle();
    cluster.requireWrites();
    if (random.nextBoolean()) {
      operator.failOverAsPlanned(operator.follow(cluster, random.nextInt(1, 3), true));
    }
  }

  /** The data still exists if a node of a standby shows a complete state. */
  private void promoteWithoutArchive(DisasterCluster cluster) {
    var standbys =
        operator.standbys.stream()
            .filter(it -> it.source == cluster && it.options().end().isEmpty())
            .toList();
    standbys.forEach(SimulatedStandby::start);
    hosts.runFor(Duration.ofSeconds(15));
    standbys.stream()
        .filter(it -> it.eraseWithin.toDays() > 0 && it.lostDisks() == 0)
        .filter(it ->
            it.status().stream()
                .flatMap(status -> status.nodes().stream())
                .anyMatch(node -> node.asOf().isPresent()))
        .findFirst()
        .ifPresent(standby -> operator.promote(standby, /* isForced= */ true));
  }
}
