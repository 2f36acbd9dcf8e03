package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.DiskCounters;
import io.pekkoraft.DiskCounters.Add;
import io.pekkoraft.DiskCounters.AddTwice;
import io.pekkoraft.DiskCounters.Clear;
import io.pekkoraft.DiskCounters.Fail;
import io.pekkoraft.DiskCounters.Fill;
import io.pekkoraft.DiskCounters.Sum;
import io.pekkoraft.DiskCounters.Take;
import io.pekkoraft.DiskMap;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.apache.pekko.pattern.StatusReply;

/** Simulations of a state machine whose state is on disk. */
public final class DiskStateScenarios {
  private static final int[] GROUP_SIZES = {3, 3, 5, 3, 2, 1, 3};
  private static final Duration SETTLE = Duration.ofSeconds(2);

  private DiskStateScenarios() {}

  private static Simulation simulation(long seed) {
    return Simulation.of(DiskCounters::new).seed(seed).settings("snapshots.keep-size = 0");
  }

  private static SimulatedStores storesOf(Cluster cluster, PeerId peer) {
    return cluster.disk(peer).snapshots().states();
  }

  private static List<?> exportsOf(Cluster cluster, PeerId peer) {
    return ((SimulatedSnapshots) storesOf(cluster, peer).exports()).committed();
  }

  private static void add(Cluster cluster, String key, long amount) {
    cluster.replicate(new Add(key, amount), cluster.connected().size());
    cluster.runFor(Duration.ofMillis(100));
  }

  private static List<StatusReply<LogPosition>> requestSnapshot(Cluster cluster, PeerId peer) {
    var replies = new ArrayList<StatusReply<LogPosition>>();
    cluster.<StatusReply<LogPosition>>ask(peer, TakeSnapshot::new, replies::add);
    return replies;
  }

  private static void takeSnapshots(Cluster cluster) {
    for (var peer : cluster.running()) {
      var replies = requestSnapshot(cluster, peer);
      cluster.await(peer + " has taken a snapshot", () -> !replies.isEmpty());
      assertThat(replies.getFirst().isSuccess()).as("%s", replies).isTrue();
    }
    cluster.runFor(Duration.ofMillis(200));
  }

  private static void assertSumEverywhere(Cluster cluster, long expected) {
    cluster.awaitLeader();
    cluster.runFor(SETTLE);
    for (var peer : cluster.running()) {
      var read = cluster.read(peer, new Sum(""), ReadConsistency.follower());
      cluster.runFor(Duration.ofMillis(500));
      assertThat(read.result()).as("the sum on %s", peer).isEqualTo(expected);
    }
  }

  /** All faults, with sessions, timers and handlers that throw after a change. */
  public static Simulation.Run randomFaults(long seed) {
    return Simulation.of(DiskCounters::new)
        .peers(GROUP_SIZES[(int) (seed % GROUP_SIZES.length)])
        .seed(seed)
        .settings(Chaos.settings(seed))
        .linearizable()
        .run(cluster -> Chaos.run(cluster, Duration.ofSeconds(15), new Workload()));
  }

  private static final class Workload implements Chaos.Workload {
    @Override
    public Command<?> command(int number, RandomGenerator random) {
      var key = "k" + random.nextInt(12);
      return switch (random.nextInt(10)) {
        case 0 -> new AddTwice(key, -1 - number, random.nextInt(3000));
        case 1 -> new Take(key, number);
        case 2 -> random.nextInt(10) == 0 ? new Clear(number) : new Fail(key, number);
        default -> new Add(key, number);
      };
    }

    @Override
    public Optional<Query<?>> query(RandomGenerator random) {
      return random.nextInt(4) == 0
          ? Optional.of(new Sum("k" + random.nextInt(3)))
          : Optional.empty();
    }

    @Override
    public int sessionClients() {
      return 2;
    }
  }

  /** The state grows, and all peers lose power. Nothing is ever exported. */
  public static void growthAndRestart(long seed) {
    simulation(seed)
        .settings("snapshots { max-size = 10000, max-log-size = 64 KiB }")
        .run(cluster -> {
          for (var i = 0; i < 20; i++) {
            cluster.replicate(new Fill(i + "/", 100), 3);
            cluster.runFor(Duration.ofMillis(100));
          }
          for (var peer : cluster.peers()) {
            var status = cluster.status(peer).orElseThrow();
            assertThat(cluster.disk(peer).snapshots().committed())
                .as("large changes are flushed at once, and are not in the snapshot")
                .singleElement()
                .matches(it -> it.position().index().equals(status.lastApplied()))
                .matches(it -> it.length() < 1000);
          }
          add(cluster, "unflushed", 1);
          cluster.peers().forEach(cluster::losePower);
          cluster.peers().forEach(cluster::start);
          assertSumEverywhere(cluster, 2001);
          cluster.peers().forEach(peer -> assertThat(exportsOf(cluster, peer)).isEmpty());
        });
  }

  /**
   * All peers die between a write to their stores and the sync, while a timer is pending and a
   * client has missed a reply. They then lose power, with an even seed after another start.
   */
  public static void storeAheadOfSnapshot(long seed) {
    storeAheadOfSnapshot(seed, 3);
  }

  static void storeAheadOfSnapshot(long seed, int peers) {
    simulation(seed)
        .peers(peers)
        .settings("client.timeout = 30s")
        .run(cluster -> {
          add(cluster, "a", 1);
          var client = cluster.newClient();
          client.propose(new Add("a", 2));
          cluster.runFor(Duration.ofMillis(500));
          client.dropReplies();
          var unanswered = client.propose(new AddTwice("a", 10, 3000));
          cluster.runFor(Duration.ofMillis(300));
          for (var peer : cluster.peers()) {
            storesOf(cluster, peer).failNextSync();
            requestSnapshot(cluster, peer);
          }
          cluster.await("the peers have stopped", () -> cluster.running().isEmpty());
          if (seed % 2 == 0) {
            cluster.peers().forEach(cluster::start);
            cluster.runFor(Duration.ofMillis(100));
          }
          cluster.peers().forEach(cluster::losePower);
          cluster.peers().forEach(cluster::start);
          client.reconnect();
          cluster.runFor(Duration.ofSeconds(8));
          assertThat(unanswered.result()).as("the reply from the session").isEqualTo(3L);
          assertSumEverywhere(cluster, 23);
          for (var peer : cluster.peers()) {
            assertThat(storesOf(cluster, peer).names()).containsExactly("state-1");
          }
        });
  }

  /** A follower's store holds entries that its log had not stored when the power failed. */
  public static void storeAheadOfLog(long seed) {
    simulation(seed)
        .run(cluster -> {
          add(cluster, "a", 1);
          var former = cluster.awaitLeader();
          var follower = cluster.others(former).getFirst();
          takeSnapshots(cluster);
          cluster.admin().transfer(former, Optional.of(cluster.others(former).getLast()));
          cluster.runFor(SETTLE);
          add(cluster, "a", 2);
          storesOf(cluster, follower).failNextSync();
          requestSnapshot(cluster, follower);
          cluster.await("the peer has stopped", () -> !cluster.isRunning(follower));
          storesOf(cluster, follower).syncAll();
          cluster.loseEndOfLog(follower, 4);
          cluster.start(follower);
          add(cluster, "a", 4);
          assertSumEverywhere(cluster, 7);
        });
  }

  /** A follower needs an export, and loses power at a random moment of the transfer. */
  public static void laggingFollower(long seed) {
    simulation(seed)
        .settings("snapshots { chunk-size = 500, window-size = 1000 }")
        .run(cluster -> {
          add(cluster, "a", 1);
          var leader = cluster.awaitLeader();
          var follower = cluster.others(leader).getFirst();
          cluster.crash(follower);
          cluster.replicate(new Fill("f", 300), 2);
          add(cluster, "a", 2);
          takeSnapshots(cluster);
          cluster.start(follower);
          cluster.await("the import is done", () -> storesOf(cluster, follower).names().size() > 1);
          cluster.runFor(Duration.ofNanos(cluster.random().nextLong(1_000_000)));
          cluster.losePower(follower);
          cluster.start(follower);
          add(cluster, "a", 4);
          assertSumEverywhere(cluster, 307);
          assertThat(storesOf(cluster, follower).names()).as("the former store is gone").hasSize(1);
          assertThat(exportsOf(cluster, leader)).hasSize(1);
          cluster.runFor(Duration.ofMinutes(2));
          assertThat(exportsOf(cluster, leader)).isEmpty();
          cluster.restart(follower);
          assertSumEverywhere(cluster, 307);
        });
  }

  /** A follower's store goes missing, or loses a batch that it had reported as durable. */
  public static void lostStore(long seed) {
    simulation(seed)
        .run(cluster -> {
          add(cluster, "a", 1);
          var follower = cluster.others(cluster.awaitLeader()).getFirst();
          var stores = storesOf(cluster, follower);
          var restoreOldCopy = stores.copy();
          add(cluster, "b", 2);
          takeSnapshots(cluster);
          cluster.crash(follower);
          if (seed % 2 == 0) {
            stores.names().forEach(stores::delete);
          } else {
            restoreOldCopy.run();
          }
          cluster.start(follower);
          add(cluster, "c", 4);
          assertSumEverywhere(cluster, 7);
          assertThat(stores.names()).containsExactly("state-2");
        });
  }

  /** One store changes a value silently: the leader's with an even seed, else a follower's. */
  public static void corruptStore(long seed) {
    simulation(seed)
        .settings("event-store.scrub.interval = 5s")
        .run(cluster -> {
          add(cluster, "a", 1);
          var leader = cluster.awaitLeader();
          var victim = seed % 2 == 0 ? leader : cluster.others(leader).getFirst();
          corrupt(cluster, victim);
          cluster.runFor(Duration.ofSeconds(6));
          assertThat(cluster.running()).containsExactlyElementsOf(cluster.others(victim));
          cluster.start(victim);
          add(cluster, "c", 4);
          assertSumEverywhere(cluster, 7);
          cluster.runFor(Duration.ofSeconds(12));
          assertThat(cluster.running()).hasSize(3);
          assertThat(storesOf(cluster, victim).names()).containsExactly("state-2");
        });
  }

  /** Changes the counter "a" in a peer's store, and adds 2 to another counter. */
  private static void corrupt(Cluster cluster, PeerId peer) {
    storesOf(cluster, peer).corrupt(new byte[] {1, 'a'}, new byte[] {'9'});
    add(cluster, "b", 2);
    takeSnapshots(cluster);
  }

  /** The damage that the scrub has found is gone when the peer opens its store again. */
  static void temporaryDamage(long seed) {
    simulation(seed)
        .peers(1)
        .settings("event-store.scrub.interval = 5s")
        .run(cluster -> {
          add(cluster, "a", 1);
          var peer = cluster.awaitLeader();
          corrupt(cluster, peer);
          cluster.runFor(Duration.ofSeconds(6));
          assertThat(storesOf(cluster, peer).names()).containsExactly("state-1", "state-1.suspect");
          storesOf(cluster, peer).corrupt(new byte[] {1, 'a'}, new byte[] {'1'});
          cluster.start(peer);
          assertSumEverywhere(cluster, 3);
          assertThat(storesOf(cluster, peer).names()).containsExactly("state-1");
        });
  }

  /** An outage of shared storage fails the scrub of all peers, and then their first restart. */
  public static void outageOfAllStores(long seed) {
    simulation(seed)
        .settings("event-store.scrub.interval = 5s")
        .run(cluster -> {
          add(cluster, "a", 1);
          for (var peer : cluster.peers()) {
            storesOf(cluster, peer).corrupt(new byte[] {1, 'a'}, new byte[] {'9'});
          }
          add(cluster, "b", 2);
          takeSnapshots(cluster);
          cluster.runFor(Duration.ofSeconds(6));
          for (var peer : cluster.peers()) {
            storesOf(cluster, peer).corrupt(new byte[] {1, 'a'}, new byte[] {'1'});
            storesOf(cluster, peer).failNextOpen();
            cluster.start(peer);
          }
          cluster.runFor(SETTLE);
          assertThat(cluster.running()).as("peers that have given up their state").isEmpty();
          cluster.peers().forEach(cluster::start);
          assertSumEverywhere(cluster, 3);
        });
  }

  /** A leader's store is corrupt, which an export shows long before the next pass of the scrub. */
  public static void corruptExport(long seed) {
    simulation(seed)
        .run(cluster -> {
          add(cluster, "a", 1);
          var leader = cluster.awaitLeader();
          var follower = cluster.others(leader).getFirst();
          corrupt(cluster, leader);
          cluster.crash(follower);
          storesOf(cluster, follower).delete("state-1");
          cluster.start(follower);
          cluster.runFor(SETTLE);
          assertThat(cluster.isRunning(leader)).isFalse();
          cluster.start(leader);
          add(cluster, "c", 4);
          assertSumEverywhere(cluster, 7);
        });
  }

  /** A sole voter loses its snapshot files, with an even seed while its store is ahead of them. */
  public static void lostSnapshotFile(long seed) {
    simulation(seed)
        .peers(1)
        .run(cluster -> {
          add(cluster, "a", 1);
          var peer = cluster.awaitLeader();
          var snapshots = cluster.disk(peer).snapshots();
          takeSnapshots(cluster);
          cluster.replicate(new AddTwice("a", 10, 3000), 1);
          snapshots.refuseNew(seed % 2 == 0);
          requestSnapshot(cluster, peer);
          cluster.runFor(Duration.ofMillis(200));
          cluster.crash(peer);
          snapshots.refuseNew(false);
          snapshots.retain(List.of());
          cluster.start(peer);
          cluster.runFor(Duration.ofSeconds(4));
          assertSumEverywhere(cluster, 21);
        });
  }

  /** One disk after the other becomes nearly full, and then all get space again. */
  public static void nearlyFullDisks(long seed) {
    simulation(seed)
        .settings("snapshots.max-log-size = 32 MiB, proposals.max-command-size = 256 KiB")
        .run(cluster -> {
          var large = new Add("k".repeat(200_000), 2);
          add(cluster, "a", 1);
          var first = cluster.awaitLeader();
          storesOf(cluster, first).reportFree(1 << 20);
          cluster.runFor(SETTLE);
          assertThat(cluster.awaitLeader()).isNotEqualTo(first);
          cluster.replicate(large, 2);
          cluster.runFor(SETTLE);
          assertThat(cluster.appliedBy(large)).as("the full peer gets no entries").isEqualTo(2);

          storesOf(cluster, cluster.others(first).getFirst()).reportFree(1 << 20);
          cluster.runFor(SETTLE);
          var replies = new ArrayList<StatusReply<Long>>();
          cluster.<StatusReply<Long>>ask(
              cluster.awaitLeader(),
              to -> new Propose<>(new Add(large.key(), 100), to),
              replies::add);
          cluster.runFor(SETTLE);
          assertThat(replies.getFirst().isError()).isTrue();
          assertThat(replies.getFirst().getError())
              .isInstanceOf(RaftException.Overloaded.class)
              .hasMessageContainingAll("disks are nearly full", first.value(), "min-free-space");
          cluster.replicate(new Take("a", 1), 3);
          assertSumEverywhere(cluster, 2);

          cluster.peers().forEach(peer -> storesOf(cluster, peer).reportFree(1L << 40));
          cluster.runFor(SETTLE);
          add(cluster, large.key(), 4);
          assertSumEverywhere(cluster, 6);
          assertThat(cluster.running()).hasSize(3);
        });
  }

  /** A transfer waits for space: the export with an even seed, and otherwise the import. */
  public static void transferWithoutRoom(long seed) {
    simulation(seed)
        .settings("snapshots.retry-after = 1s, event-store.min-free-space = 1 KiB")
        .run(cluster -> {
          cluster.replicate(new Fill("f", 300), 3);
          cluster.runFor(SETTLE);
          var leader = cluster.awaitLeader();
          var follower = cluster.others(leader).getFirst();
          var tight = seed % 2 == 0 ? leader : follower;
          storesOf(cluster, tight).reportFree(2000);
          cluster.crash(follower);
          storesOf(cluster, follower).delete("state-1");
          cluster.runFor(SETTLE);
          cluster.start(follower);
          cluster.runFor(SETTLE);
          assertThat(storesOf(cluster, follower).names()).isEmpty();
          assertThat(cluster.explain(tight).orElseThrow().problems())
              .anyMatch(it -> it.description().contains("the disk needs another"));
          storesOf(cluster, tight).reportFree(1L << 40);
          cluster.runFor(SETTLE);
          assertSumEverywhere(cluster, 300);
        });
  }

  /** The first snapshot of a cleared state fails after the store was written. */
  public static void failedSnapshotFile(long seed) {
    simulation(seed)
        .settings("snapshots.retry-after = 1s")
        .run(cluster -> {
          var follower = cluster.others(cluster.awaitLeader()).getFirst();
          add(cluster, "a", 1);
          cluster.disk(follower).snapshots().refuseNew(true);
          cluster.replicate(new Clear(1), 3);
          add(cluster, "a", 2);
          add(cluster, "b", 4);
          assertSumEverywhere(cluster, 6);
          cluster.disk(follower).snapshots().refuseNew(false);
          cluster.restart(follower);
          assertSumEverywhere(cluster, 6);
          takeSnapshots(cluster);
          assertThat(storesOf(cluster, follower).names()).hasSize(1);
        });
  }

  /** A follower's first flush fails at each start, as on a full disk. */
  static void failedFirstFlush(long seed) {
    Simulation.of(DiskCounters::new)
        .seed(seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var follower = cluster.others(leader).getFirst();
          cluster.runFor(SETTLE);
          cluster.crash(follower);
          for (var i = 0; i < 3; i++) {
            storesOf(cluster, follower).failNextSync();
            cluster.start(follower);
            cluster.propose(leader, new Add("k" + i, 1));
            cluster.await("the peer has stopped", () -> !cluster.isRunning(follower));
          }
          assertThat(storesOf(cluster, follower).names()).isEmpty();
          cluster.start(follower);
          assertSumEverywhere(cluster, 3);
        });
  }

  /** A handler deletes everything several times, always with the same empty map. */
  static void reusedEmptyMap(long seed) {
    Simulation.of(ReusingEmptyMap::new)
        .seed(seed)
        .run(cluster -> {
          for (var round = 1; round <= 3; round++) {
            cluster.replicate(new Clear(round), 3);
            add(cluster, "k" + round, round);
            takeSnapshots(cluster);
            assertSumEverywhere(cluster, round);
          }
        });
  }

  private static final class ReusingEmptyMap extends DiskCounters {
    private final DiskMap empty = emptyState();

    @Override
    protected DiskMap cleared() {
      return empty;
    }
  }

  /** The version is raised, and all peers lose power between the flush and its snapshot file. */
  static void raisedVersion(long seed) {
    simulation(seed)
        .run(cluster -> {
          add(cluster, "a", 1);
          for (var peer : cluster.peers()) {
            cluster.deploy(peer, SecondVersion::new);
            cluster.disk(peer).snapshots().refuseNew(true);
          }
          cluster.runFor(SETTLE.multipliedBy(3));
          add(cluster, "a", 2);
          for (var peer : cluster.peers()) {
            cluster.losePower(peer);
            cluster.disk(peer).snapshots().refuseNew(false);
          }
          cluster.peers().forEach(cluster::start);
          add(cluster, "a", 4);
          assertSumEverywhere(cluster, 61);
        });
  }

  /** From version 2 on, each amount counts ten times. */
  private static final class SecondVersion extends DiskCounters {
    @Override
    public int version() {
      return 2;
    }

    @Override
    protected long amountOf(Add add, int version) {
      return version < 2 ? add.amount() : 10 * add.amount();
    }
  }

  /** One peer computes another state. A repair replaces it, and keeps its store aside. */
  public static void divergence(long seed) {
    simulation(seed)
        .settings("monitoring.state-check.interval = 500ms")
        .run(cluster -> {
          add(cluster, "a", 1);
          var leader = cluster.awaitLeader();
          var wrong = cluster.others(leader).getFirst();
          cluster.oracles().tolerateDivergence();
          cluster.deploy(wrong, Miscounting::new);
          cluster.runFor(SETTLE);
          add(cluster, "a", 2);
          cluster.await(
              "the difference is reported",
              () ->
                  cluster.explain(wrong).orElseThrow().problems().stream()
                      .anyMatch(it -> it.kind() == Problem.Kind.STATE_DIVERGED));
          cluster.runFor(SETTLE);
          var replies = cluster.admin().repairState(leader);
          cluster.await("the repair has ended", () -> !replies.isEmpty());
          assertSumEverywhere(cluster, 3);
          assertThat(storesOf(cluster, wrong).names()).containsExactly("diverged", "state-2");
        });
  }

  private static final class Miscounting extends DiskCounters {
    @Override
    protected long amountOf(Add add, int version) {
      return add.amount() + 1;
    }
  }
}
