package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Tickets;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.WriteGate;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.recovery.archive.OrderlyStop;
import io.pekkoraft.internal.recovery.archive.SimulatedArchive;
import io.pekkoraft.internal.store.TestEvents;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Scenarios in which an operator closes a cluster of three simulated hosts while clients are
 * writing. A closed cluster acknowledges no more writes, and its archive ends with a final segment,
 * up to which the archive must contain all writes. The scenarios repeatedly check that the archive
 * never offers a final segment while a committed write is missing from the archive.
 */
public final class StopScenarios {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);
  private static final int WRITERS = 6;
  private static final int ROUNDS = 4;

  private final Hosts hosts;
  private final SimulatedArchive archive;

  private long lastOffset;
  private int writes;

  private StopScenarios(Hosts hosts) {
    this.hosts = hosts;
    this.archive = hosts.useArchive();
    hosts.configure("pekko-raft.archive.interval = 1s");
    hosts.commitOracle().onWrite((write, stamp) -> lastOffset = Math.max(lastOffset, stamp.last()));
    hosts.settle();
    hosts.await("there is a base backup", () -> hosts.host(1).archiveStatus().newest().isPresent());
    check();
  }

  private static Hosts run(long seed, int groups, Consumer<StopScenarios> scenario) {
    return Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          var scenarios = new StopScenarios(hosts);
          scenario.accept(scenarios);
          scenarios.open();
        });
  }

  /** A host that was down during the closing returns, and is asked to lead. */
  public static void absentNode(long seed) {
    run(
        seed,
        1,
        it -> {
          var absent = it.hosts.lastLeaderOf(Placement.groupName(0));
          absent.kill();
          var others = it.hosts.running();
          it.closeUnderLoad(others.get(0));

          absent.start();
          for (var round = 0; round < ROUNDS; round++) {
            it.writeFor(Duration.ofSeconds(3));
            it.hosts.runFor(Duration.ofSeconds(3));
            var leader = it.hosts.lastLeaderOf(Placement.groupName(0));
            leader.kill();
            it.hosts.runFor(Duration.ofSeconds(2));
            leader.start();
          }
          assertThat(it.archive.finalOffset()).isPresent();
        });
  }

  /** All hosts are closed, and lose power. They stay closed, also without the archive. */
  public static void restart(long seed) {
    run(
        seed,
        2,
        it -> {
          it.closeUnderLoad(it.hosts.host(2));
          it.hosts.all().forEach(Host::losePower);
          it.archive.failWhen(() -> true);
          it.hosts.all().forEach(Host::start);
          it.writeFor(Duration.ofSeconds(5));
          it.hosts.runFor(Duration.ofSeconds(5));
          assertThat(it.archive.finalOffset()).isPresent();
        });
  }

  /** Hosts and the archive fail during the attempts. An odd seed has one group, an even one two. */
  static Hosts chaos(long seed) {
    return run(seed, seed % 2 == 0 ? 2 : 1, StopScenarios::closeAtRandom);
  }

  private void closeAtRandom() {
    for (var round = 0; round < ROUNDS; round++) {
      var victim = hosts.anyOf(hosts.all());
      var fault =
          hosts.anyOf(
              List.<Runnable>of(
                  victim::losePower,
                  () -> victim.pause(hosts.upTo(Duration.ofSeconds(4))),
                  () ->
                      hosts.later(
                          hosts.upTo(Duration.ofSeconds(5)), hosts.partition(List.of(victim))),
                  victim::transferLeaderships,
                  () -> archive.failWhen(() -> hosts.random().nextInt(10) == 0)));
      var delay = hosts.upTo(hosts.anyOf(List.of(Duration.ofMillis(100), Duration.ofSeconds(1))));
      var isEarly = hosts.random().nextBoolean();
      hosts.later(isEarly ? Duration.ZERO : delay, fault);
      writeFor(Duration.ofMillis(1500));
      hosts.runFor(isEarly ? delay : Duration.ZERO);
      var coordinator = hosts.anyOf(hosts.running());
      var process = coordinator.process(); // A host that downs itself starts another one.
      var closed = operate(coordinator, OrderlyStop::close);
      hosts.runFor(Duration.ofSeconds(1));
      hosts.await(
          "the attempt has ended",
          Duration.ofMinutes(2),
          () -> closed.isDone() || !process.isAlive());

      victim.start();
      writeFor(Duration.ofMillis(200));
      hosts.runFor(Duration.ofSeconds(5));
      open();
    }
  }

  /** A closed leader of a machine group applies no command and fires no timer, until it opens. */
  public static void machine(long seed) {
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.settle();
          var groups = hosts.all().stream().map(MachineLoad::init).toList();
          hosts.settle();
          var host = hosts.host(1);
          var group = groups.get(0).join();
          var started = host.request(() -> group.propose(new Tickets.DrawLater(2_000)));
          hosts.await("the timer is started", started::isDone);

          hosts.all().forEach(it -> gateOf(it).close("closed", List.of()));
          var draw = host.request(() -> group.propose(new Tickets.Draw()));
          hosts.await("the command has ended", draw::isDone);
          hosts.runFor(Duration.ofSeconds(3));
          assertThat(draw).isCompletedExceptionally();
          assertThat(hosts.resultOf(host.request(() -> group.read(new Tickets.Count()))))
              .contains(0L);

          hosts.all().forEach(it -> gateOf(it).closeAsOutdated("promoted", List.of()));
          var outdated = host.request(() -> group.read(new Tickets.Count()));
          hosts.await("the read has ended", outdated::isDone);
          assertThat(outdated).isCompletedExceptionally();

          hosts.all().forEach(it -> gateOf(it).open());
          hosts.runFor(Duration.ofSeconds(1));
          assertThat(hosts.resultOf(host.request(() -> group.read(new Tickets.Count()))))
              .contains(1L);
        });
  }

  private static WriteGate gateOf(Host host) {
    return PeerRegistry.get(host.process().system()).gate();
  }

  private void check() {
    hosts.later(CHECK_INTERVAL, this::check);
    if (archive.finalOffset().filter(offset -> offset < lastOffset).isPresent()) {
      hosts.fail("The final segment lacks the committed write at offset " + lastOffset + ".");
    }
  }

  private void writeFor(Duration time) {
    var until = hosts.time().plus(time);
    IntStream.range(0, WRITERS).forEach(writer -> writeUntil(until));
  }

  private void writeUntil(Duration until) {
    if (hosts.time().compareTo(until) < 0 && !hosts.running().isEmpty()) {
      hosts
          .anyOf(hosts.running())
          .ask(TestEvents.append("A|" + ++writes, 1, 1))
          .whenComplete((done, failure) ->
              hosts.later(hosts.upTo(Duration.ofMillis(30)), () -> writeUntil(until)));
    }
  }

  private static <R> CompletableFuture<R> operate(
      Host host, Function<OrderlyStop, CompletionStage<R>> command) {
    var system = host.process().system();
    return host.request(
        () -> command.apply(JournalNode.get(system).archive().orElseThrow().orderlyStop()));
  }

  private void closeUnderLoad(Host host) {
    hosts.runFor(Duration.ofSeconds(3));
    writeFor(Duration.ofSeconds(2));
    hosts.runFor(Duration.ofMillis(100));
    var closed = operate(host, OrderlyStop::close);
    hosts.await("the closing has ended", closed::isDone);
    closed.join();
    assertThat(archive.finalOffset()).isPresent();
  }

  /** Ends all faults, and requires that the hosts accept writes again. */
  private void open() {
    archive.heal();
    hosts.all().forEach(Host::start);
    var opened = operate(hosts.anyOf(hosts.all()), stop -> stop.open(false));
    hosts.await("the opening has ended", opened::isDone);
    opened.join();
    hosts.settle();
    assertThat(archive.finalOffset()).isEmpty();
  }
}
