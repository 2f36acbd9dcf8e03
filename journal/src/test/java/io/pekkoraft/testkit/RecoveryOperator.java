package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Simulates an operator who runs {@code pekko-raft recover} on simulated hosts to recover groups
 * that have lost their quorum. The methods send the same requests as that command, and report to
 * the {@link RecoveryOracle} which recovery plans the operator has confirmed.
 */
final class RecoveryOperator {
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration PROCEDURE_TIMEOUT = Duration.ofMinutes(2);

  final Hosts hosts;
  final RecoveryOracle oracle;

  /** The hosts that the operator takes for lost, with the ids of their data directories. */
  private final Map<Host, String> lost = new LinkedHashMap<>();

  private Duration lostSince = Duration.ZERO;
  private boolean haveLostNodesRun;

  /** A plan, and the nodes that were named to get it. */
  record Proposal(Set<String> named, RecoveryPlan plan) {}

  private RecoveryOperator(Hosts hosts) {
    this.hosts = hosts;
    this.oracle = new RecoveryOracle(hosts);
  }

  /** Runs a scenario on a cluster that serves, and checks the oracle's rules afterwards. */
  static Hosts run(long seed, int count, int groups, Consumer<RecoveryOperator> scenario) {
    return Hosts.run(
        seed,
        count,
        groups,
        hosts -> {
          hosts.settle();
          var operator = new RecoveryOperator(hosts);
          operator.oracle.awaitService();
          hosts.awaitNoProblem();
          scenario.accept(operator);
          operator.oracle.finish();
        });
  }

  /**
   * From now on, the operator takes these hosts for lost, whether or not they still run.
   *
   * @param areEmptied whether the hosts start again at once, with empty disks
   */
  void giveUp(List<Host> victims, boolean areEmptied) {
    hosts.record("the operator takes " + victims + " for lost");
    lostSince = hosts.time();
    haveLostNodesRun = !areEmptied && victims.stream().anyMatch(Host::isRunning);
    for (var victim : victims) {
      lost.put(victim, victim.dataDirId());
      victim.setGivenUp(true);
      if (areEmptied) {
        victim.loseDisk();
        victim.start();
      }
    }
  }

  /** Starts the lost hosts against the warning of the command, unless their disks are gone. */
  void startLostNodes() {
    lost.forEach((host, dataDir) -> {
      haveLostNodesRun |= host.dataDirId().equals(dataDir);
      host.start();
    });
  }

  List<Host> survivors() {
    return hosts.all().stream().filter(host -> !lost.containsKey(host)).toList();
  }

  /** The names of the lost hosts whose data directories a node still lists. */
  Set<String> lostNodesKnownTo(Host server) {
    var table = server.table().orElseThrow();
    return lost.keySet().stream()
        .filter(host -> table.dataDirWithId(lost.get(host)).isPresent())
        .map(Host::toString)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Empty if the node refuses the request, or does not answer. */
  Optional<Proposal> plan(Host server, Set<String> named) {
    var plan = server.operate(it -> it.recovery().plan(named));
    var result = resultOf(server, "plan for " + named, plan);
    return result.map(it -> new Proposal(named, it));
  }

  /** Returns whether the command has reported success. */
  boolean confirm(Host server, Proposal proposal) {
    return resultOf(server, "recovery", send(server, proposal)).isPresent();
  }

  /** Sends a confirmed plan, and does not wait for the result. */
  CompletableFuture<?> send(Host server, Proposal proposal) {
    hosts.record("the operator sends " + proposal + " to " + server);
    var confirmation = oracle.confirmed(proposal.plan());
    return server
        .operate(it -> it.recovery().recover(proposal.named(), proposal.plan().id()))
        .whenComplete((done, failure) -> {
          if (failure == null) {
            oracle.succeeded(confirmation);
          } else if (ExceptionCauses.reasonOf(failure).contains("Nothing was changed")) {
            oracle.rejected(confirmation);
          }
        });
  }

  void declareLost(Host server, String node) {
    resultOf(server, "loss of " + node, server.operate(it -> it.recovery().declareLost(node)));
  }

  private <R> Optional<R> resultOf(Host server, String command, CompletableFuture<R> request) {
    var process = server.process();
    var deadline = hosts.time().plus(COMMAND_TIMEOUT);
    hosts.world().runUntil(() -> request.isDone() || !process.isAlive(), deadline.toNanos());
    var outcome =
        request
            .handle(
                (result, failure) -> failure == null ? "done" : ExceptionCauses.reasonOf(failure))
            .getNow("no answer");
    hosts.note(process, () -> "OPERATOR " + command + ": " + outcome);
    return Optional.ofNullable(request.exceptionally(failure -> null).getNow(null));
  }

  /** Follows docs/operations/failures.md, and requires that this restores the service. */
  void followGuide() {
    hosts.faults().awaitEnd();
    hosts.record("the operator follows the guide");
    lost.forEach((host, dataDir) -> {
      if (host.dataDirId().equals(dataDir)) {
        host.loseDisk();
      }
    });
    oracle.lostNodesHaveStopped(lostSince, haveLostNodesRun);
    hosts.network().heal();
    survivors().forEach(Host::start);
    recoverAllGroups();
    hosts.all().forEach(host -> host.setGivenUp(false));
    hosts.all().forEach(Host::start);
    lost.clear();
    oracle.awaitService();
    hosts.awaitNoProblem();
  }

  /** Repeats the command until it says that every group has a quorum. */
  private void recoverAllGroups() {
    var deadline = hosts.time().plus(PROCEDURE_TIMEOUT);
    while (true) {
      assertThat(hosts.time()).as("the time by which the recovery succeeds").isLessThan(deadline);
      hosts.runFor(Duration.ofSeconds(3));
      var server = hosts.anyOf(survivors());
      var proposal = plan(server, lostNodesKnownTo(server));
      if (proposal.filter(it -> it.plan().groups().isEmpty()).isPresent()) {
        return;
      }
      proposal.ifPresent(it -> confirm(server, it));
    }
  }
}
