package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.transport.NodeMessage;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Scenarios in which the projection handlers of a {@link ViewLoad} read view rows from the replica
 * on their own host instead of from the leader.
 */
public final class LocalReadScenarios {
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(5);
  private static final Duration LONG_INTERVAL = Duration.ofMillis(50);

  private LocalReadScenarios() {}

  /** Counts the requests that the hosts send to the leader from now on. */
  private static final class Requests {
    int commits;
    int reads;
    int registrations;
    int raftMessages;

    Requests(Hosts hosts) {
      hosts.network().observe(this::count);
    }

    private void count(NodeMessage message) {
      raftMessages += message instanceof NodeMessage.PeerDelivery ? 1 : 0;
      if (message instanceof NodeMessage.ServiceRequest request) {
        var content = new String(request.content(), ISO_8859_1);
        commits += content.contains("commit-projection") ? 1 : 0;
        reads += content.contains("read-rows") ? 1 : 0;
        registrations += content.contains("register-projection") ? 1 : 0;
      }
    }
  }

  /** At 20 events a second, a follower has learned of a commit when the next event arrives. */
  public static void fewEvents(long seed) {
    assertThat(shareOfLocalReads(seed, LONG_INTERVAL, 200)).isGreaterThan(0.9);
  }

  /**
   * At 200 events a second, the leader sends its entries to one follower only with heartbeats. The
   * follower catches up while the instance collects its next events.
   */
  public static void manyEvents(long seed) {
    assertThat(shareOfLocalReads(seed, SHORT_INTERVAL, 200)).isGreaterThan(0.9);
  }

  /** The share of the transactions on the two followers that need no read from the leader. */
  private static double shareOfLocalReads(long seed, Duration interval, int transactions) {
    var share = new double[1];
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.useFullPages();
          hosts.settle();
          var load = new ViewLoad(hosts);
          load.startAll();
          load.keepWriting(interval, () -> writeOwnRow(load, hosts.random().nextInt(3)));
          hosts.runFor(Duration.ofSeconds(1));
          var requests = new Requests(hosts);
          hosts.await("the followers have committed", () -> requests.commits >= transactions);
          share[0] = 1 - requests.reads / (double) requests.commits;
          load.finish();
        });
    return share[0];
  }

  /** Each of 200 writes a second is followed by a wait for the view, and by a read of its row. */
  public static void waitingReaders(long seed) {
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.useFullPages();
          hosts.settle();
          var load = new ViewLoad(hosts);
          load.startAll();
          var finished = new AtomicInteger();
          load.keepWriting(
              SHORT_INTERVAL,
              () -> {
                var instance = hosts.random().nextInt(3);
                load.writeWaitAndRead(hosts.anyOf(hosts.all()), instance, "row-" + instance)
                    .thenRun(finished::incrementAndGet);
              });
          hosts.runFor(Duration.ofSeconds(1));
          finished.set(0);
          var requests = new Requests(hosts);

          hosts.await("the readers have their rows", () -> finished.get() >= 400);

          // The number is about 7, and 12 if the rounds of the reads go to both followers.
          assertThat(requests.raftMessages / 400.0).as("Raft messages for each").isLessThan(9);
          load.finish();
        });
  }

  private static void writeOwnRow(ViewLoad load, int instance) {
    load.write(load.leader(), instance, "row-" + instance);
  }

  /** One instance runs on a follower whose disk stalls, and one on a host without a replica. */
  public static void withoutUsableReplica(long seed) {
    Hosts.run(
        seed,
        4,
        hosts -> {
          hosts.settle();
          var load = new ViewLoad(hosts);
          var leader = load.leader();
          var group = Placement.groupName(0);
          var others = hosts.all().stream().filter(it -> it != leader).toList();
          var stalled =
              others.stream().filter(it -> hosts.groupsOn(it).contains(group)).findFirst();
          var empty = others.stream().filter(it -> !hosts.groupsOn(it).contains(group)).findFirst();
          load.start(0, stalled.orElseThrow());
          load.start(1, empty.orElseThrow());
          load.keepWriting(LONG_INTERVAL, () -> writeOwnRow(load, 0));
          load.keepWriting(LONG_INTERVAL, () -> writeOwnRow(load, 1));
          hosts.await(
              "both instances run", () -> Math.min(commitsOf(load, 0), commitsOf(load, 1)) > 2);

          var requests = new Requests(hosts);
          var stall = Duration.ofSeconds(4);
          var goal = commitsOf(load, 0) + 12;
          stalled.get().disk().stall(stall);
          hosts.await("the instance goes on", stall, () -> commitsOf(load, 0) >= goal);

          assertThat(requests.registrations).as("the restarts of the instances").isZero();
          hosts.runFor(stall);
          load.finish();
        });
  }

  private static long commitsOf(ViewLoad load, int instance) {
    return load.oracle.commitsOf(instance);
  }
}
