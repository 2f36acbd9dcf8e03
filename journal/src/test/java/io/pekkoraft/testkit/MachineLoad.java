package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Tickets;
import io.pekkoraft.Tickets.Draw;
import io.pekkoraft.Tickets.Ticket;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * A workload that runs a machine group (a Raft group started with {@code ClusterRaft}) on simulated
 * hosts and draws numbered tickets from it. Each process initializes the group at a random time
 * after the process has started. The run fails if an acknowledged ticket is lost or issued twice.
 */
final class MachineLoad {
  private static final String NAME = "tickets";
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final Hosts hosts;
  private final Map<Node, CompletableFuture<RaftGroup>> groups = new HashMap<>();
  private final TreeSet<Long> counts = new TreeSet<>();

  MachineLoad(Hosts hosts) {
    this.hosts = hosts;
  }

  void start() {
    for (var host : hosts.running()) {
      var process = host.process();
      if (hosts.random().nextInt(3) == 0) {
        groups.computeIfAbsent(process, first -> init(host));
      }
    }
    if (!hosts.running().isEmpty()) {
      draw(hosts.anyOf(hosts.running()));
    }
    hosts.later(INTERVAL, this::start);
  }

  static CompletableFuture<RaftGroup> init(Host host) {
    var system = host.process().system();
    return host.request(
        () -> CompletableFuture.completedStage(ClusterRaft.get(system).init(NAME, Tickets::new)));
  }

  private void draw(Host host) {
    var group = groups.get(host.process());
    var before = highest();
    if (group != null && group.isDone()) {
      host.request(() -> group.join().propose(new Draw()))
          .thenAccept(ticket -> check(ticket, before));
    }
  }

  private void check(Ticket ticket, long before) {
    if (ticket.count() <= before || !counts.add(ticket.count())) {
      hosts.fail(ticket + " was given out twice, or after ticket " + before + ".");
    }
  }

  private long highest() {
    return counts.isEmpty() ? 0 : counts.last();
  }

  /** Requires that the group serves, and has its replicas on nodes that stay. */
  void finish() {
    var before = highest();
    hosts.await("the machine group serves", () -> highest() > before);
    var table = hosts.table();
    assertThat(table.groups().get(NAME))
        .hasSize(table.replicas())
        .allMatch(dataDir -> !table.dataDirs().get(dataDir).state().isLost());
  }
}
