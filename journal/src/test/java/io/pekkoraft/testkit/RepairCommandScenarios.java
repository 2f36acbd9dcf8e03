package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.CleanupScope.Data;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Scenarios in which a {@link RepairOperator} runs the commands that repair stored data on
 * simulated hosts. The {@link RepairOracle} checks what each command changes.
 */
public final class RepairCommandScenarios {
  private static final int COMMANDS = 40;
  private static final String ID = RepairLoad.IDS.get(0);

  /** An erasure waits 75 s for the checkpoint of a copy that a fault has interrupted. */
  private static final Duration ERASURE_TIME = Duration.ofMinutes(2);

  private final RepairOperator operator;
  private final Hosts hosts;
  private final SplittableRandom random;
  private final List<Fault> faults;

  /** The options that accept harm are rare in a run, because the oracle then excuses that harm. */
  private final List<RepairOption> options = new ArrayList<>();

  /** All previews so far, so that the operator can confirm one late, or twice. */
  private final List<RepairOperator.Preview> previews = new ArrayList<>();

  private RepairCommandScenarios(RepairOperator operator) {
    this.operator = operator;
    this.hosts = operator.hosts;
    this.random = hosts.random();
    this.faults = hosts.faults().someOf(Fault.ALL);
    Stream.of(RepairOption.values()).filter(it -> random.nextInt(3) == 0).forEach(options::add);
  }

  /**
   * An operator issues random repair commands while the application writes. Faults strike between
   * the commands, and just before or after their writes. At the end, a cleanup and an erasure must
   * succeed.
   */
  public static Hosts chaos(long seed) {
    return RepairOperator.run(
        seed, 1 + Math.floorMod(seed, 2), operator -> new RepairCommandScenarios(operator).run());
  }

  private void run() {
    operator.load.start(Duration.ofMillis(hosts.anyOf(List.of(100, 400))));
    hosts.runFor(Duration.ofSeconds(2));
    for (var i = 0; i < COMMANDS; i++) {
      var server = hosts.anyOf(hosts.all());
      operator.beforeEachWrite(() -> interfere(server));
      issueRandomCommand(server, hosts.anyOf(RepairLoad.IDS));
      hosts.runFor(hosts.upTo(Duration.ofSeconds(1)));
    }
    operator.beforeEachWrite(() -> {});
    operator.load.stop();
    hosts.settle();
    hosts.runFor(Host.REQUEST_TIMEOUT);
    var server = hosts.anyOf(hosts.all());
    var all = CleanupScope.ofPrefix(Data.ENTITIES, "C").with(RepairOption.IN_USE);
    operator.confirm(server, operator.preview(server, all).orElseThrow()).orElseThrow();
    assertThat(RepairLoad.IDS).allMatch(id -> operator.oracle.entity(id).items().isEmpty());
    assertThat(operator.erase(server, ERASURE_TIME)).as("the last erasure is confirmed").isTrue();
  }

  /** Lets the application write between a command's check and its write, or injects a fault. */
  private void interfere(Host server) {
    switch (random.nextInt(8)) {
      case 0, 1 -> hosts.runFor(hosts.upTo(Duration.ofSeconds(1)));
      case 2 -> injectSoon(Fault.KILL, server);
      case 3 -> injectSoon(hosts.anyOf(faults), hosts.lastLeaderOf(Placement.groupName(0)));
      default -> {}
    }
  }

  private void injectSoon(Fault fault, Host victim) {
    hosts.later(
        hosts.upTo(Duration.ofMillis(5)),
        () -> hosts.faults().inject(fault, victim, hosts.upTo(Duration.ofSeconds(3))));
  }

  private void issueRandomCommand(Host server, String id) {
    var events = operator.oracle.entity(id).history().events().size();
    switch (random.nextInt(16)) {
      case 0 -> injectSoon(hosts.anyOf(faults), server);
      case 1 -> operator.erase(server, Duration.ofSeconds(10));
      case 2 -> operator.preview(server, anyCleanup(id)).ifPresent(previews::add);
      case 3, 4 -> {
        if (!previews.isEmpty()) {
          operator.confirm(server, previews.get(previews.size() - 1));
        }
      }
      case 5 -> deleteAndUndelete(server, id);
      case 6, 7, 8, 9 -> {
        if (events > 0) {
          operator.replace(server, id, random.nextInt(events), someOptions());
        }
      }
      default -> cleanUp(server, anyCleanup(id));
    }
  }

  /** Another node may serve the confirmation, as behind a load balancer. */
  private void cleanUp(Host server, CleanupScope cleanup) {
    operator
        .preview(server, cleanup)
        .ifPresent(preview -> {
          previews.add(preview);
          operator.confirm(random.nextBoolean() ? server : hosts.anyOf(hosts.all()), preview);
        });
  }

  private void deleteAndUndelete(Host server, String id) {
    var copy = operator.oracle.entity(id);
    cleanUp(server, CleanupScope.ofId(Data.ENTITIES, id));
    for (var i = random.nextInt(1, 3); i > 0 && !copy.items().isEmpty(); i--) {
      operator.undelete(server, id, copy);
    }
  }

  private Set<RepairOption> someOptions() {
    var chosen = EnumSet.noneOf(RepairOption.class);
    options.stream().filter(it -> random.nextInt(3) == 0).forEach(chosen::add);
    return chosen;
  }

  private CleanupScope anyCleanup(String id) {
    var data =
        hosts.anyOf(
            List.of(Data.ENTITIES, Data.EVENTS, Data.EVENTS, Data.SNAPSHOTS, Data.SNAPSHOTS));
    var cleanup =
        random.nextInt(4) == 0 ? CleanupScope.ofPrefix(data, "Cart|") : CleanupScope.ofId(data, id);
    if (data != Data.ENTITIES && random.nextBoolean()) {
      var to = random.nextLong(operator.oracle.entity(id).history().highestSequenceNr() + 3);
      cleanup = cleanup.between(data == Data.EVENTS ? 0 : random.nextLong(to + 1), to);
    }
    if (random.nextInt(6) == 0) {
      cleanup = cleanup.olderThan(hosts.upTo(Duration.ofSeconds(1)));
    }
    for (var option : someOptions()) {
      cleanup = cleanup.with(option);
    }
    return cleanup;
  }

  private static void await(RepairOperator operator, CompletableFuture<?> write) {
    operator.hosts.await("the application has its reply", write::isDone);
  }

  /** Runs a scenario on an entity with three events, and a snapshot of the first two. */
  private static void withEntity(long seed, BiConsumer<RepairOperator, Host> scenario) {
    RepairOperator.run(
        seed,
        1,
        operator -> {
          var host = operator.hosts.host(1);
          await(operator, operator.load.append(host, ID));
          await(operator, operator.load.append(host, ID));
          await(operator, operator.load.saveSnapshot(host, ID, Duration.ZERO));
          await(operator, operator.load.append(host, ID));
          assertThat(operator.oracle.entity(ID).items()).hasSize(4);
          scenario.accept(operator, host);
        });
  }

  /** The application writes after a preview, and then just before the deletion. Nothing is lost. */
  public static void writtenMeanwhile(long seed) {
    withEntity(
        seed,
        (operator, host) -> {
          var cleanup = CleanupScope.ofId(Data.ENTITIES, ID);
          var preview = operator.preview(host, cleanup).orElseThrow();
          await(operator, operator.load.append(host, ID));
          assertThat(operator.confirm(host, preview).orElseThrow().with(Status.SKIPPED)).hasSize(1);

          preview = operator.preview(host, cleanup).orElseThrow();
          operator.beforeEachWrite(() -> await(operator, operator.load.saveState(host, ID)));
          assertThat(operator.confirm(host, preview).orElseThrow().with(Status.SKIPPED)).hasSize(1);
        });
  }

  /** An actor saves a snapshot of the old event after its replacement, which is then erased. */
  public static void lateSnapshot(long seed) {
    withEntity(
        seed,
        (operator, host) -> {
          var late = operator.load.saveSnapshot(host, ID, Duration.ofSeconds(2));
          operator.hosts.runFor(Duration.ofSeconds(1));
          var report = operator.replace(host, ID, 0, Set.of()).orElseThrow();
          assertThat(report.with(Status.DONE)).hasSize(1);
          await(operator, late);
          assertThat(operator.erase(host, ERASURE_TIME)).isTrue();
        });
  }

  /** The snapshot that replaces deleted events can't be dropped, and survives an undeletion. */
  public static void neededSnapshot(long seed) {
    withEntity(
        seed,
        (operator, host) -> {
          for (var data : List.of(Data.EVENTS, Data.SNAPSHOTS)) {
            operator.confirm(
                host, operator.preview(host, CleanupScope.ofId(data, ID)).orElseThrow());
          }
          var copy = operator.oracle.entity(ID);
          assertThat(copy.items()).hasSize(2);
          var deletion = operator.preview(host, CleanupScope.ofId(Data.ENTITIES, ID)).orElseThrow();
          operator.confirm(host, deletion).orElseThrow();
          assertThat(operator.undelete(host, ID, copy)).isTrue();
          assertThat(operator.undelete(host, ID, copy)).isFalse();
        });
  }
}
