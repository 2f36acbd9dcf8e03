package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.replica.ReplicaCommand.BeginEpoch;
import io.pekkoraft.internal.store.transfer.SimulatedCopies;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.PeerProcess;
import io.pekkoraft.testkit.Request;
import io.pekkoraft.testkit.SimulatedStore;
import io.pekkoraft.testkit.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Provides simulation scenarios for Raft groups that keep their data in the replicas of the event
 * store. The scenarios check that every read handle (a fixed state of a replica's data) of every
 * replica matches a model of the committed batches.
 */
public final class StoreScenarios {
  static final String SHORT_LOG = "snapshots { min-entries = 5, max-entries = 20, keep-size = 0 }";

  /** Peers keep only 1 KiB of entries in memory. */
  private static final String UNLOADING =
      "\nsnapshots { max-size = 64 KiB, max-log-size = 512 KiB }";

  private static final long FILLED_BYTES = 100 * (8 << 10);

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Map<PeerId, PeerProcess> processes = new TreeMap<>();
  private final SimulatedCopies copies = new SimulatedCopies();
  private final List<Seen> handles = new ArrayList<>();

  private record Seen(long lastBatch, Map<Byte, Long> content) {}

  /** The epoch, and the content after each accepted batch. */
  private static final class Model {
    final List<Map<Byte, Long>> contents = new ArrayList<>(List.of(Map.of()));
    long epoch;
    int commands;

    void catchUp(List<Command<?>> applied) {
      for (; commands < applied.size(); commands++) {
        if (!(applied.get(commands) instanceof Batch batch)) {
          epoch++;
        } else if (batch.epoch() == epoch && batch.number() == contents.size()) {
          var content = new TreeMap<>(contents.get(contents.size() - 1));
          batch
              .mutations()
              .forEach(
                  (key, value) -> content.put(key[0], ByteBuffer.wrap(value).getLong()),
                  key -> content.remove(key[0]));
          contents.add(content);
        }
      }
    }
  }

  private final Model model = new Model();

  private StoreScenarios(Cluster cluster) {
    this.cluster = cluster;
    this.random = cluster.random();
    cluster.runInEachProcess(process -> {
      processes.put(process.peer(), process);
      copies.start(process);
    });
  }

  static void run(long seed, String settings, BiConsumer<Cluster, StoreScenarios> scenario) {
    run(simulation(seed, settings), scenario);
  }

  private static Simulation simulation(long seed, String settings) {
    return SimulatedStore.simulation().seed(seed).settings(settings);
  }

  private static void run(Simulation simulation, BiConsumer<Cluster, StoreScenarios> scenario) {
    simulation.run(cluster -> {
      var scenarios = new StoreScenarios(cluster);
      scenario.accept(cluster, scenarios);
      scenarios.check();
    });
  }

  /** Random faults, with writers that are often outdated. */
  public static void chaos(long seed) {
    run(
        seed,
        Chaos.settings(seed) + (seed % 2 == 0 ? "" : UNLOADING),
        (cluster, scenario) -> Chaos.run(cluster, Duration.ofSeconds(20), scenario::randomCommand));
  }

  /** Outdated writers without faults. */
  public static void outdatedWriters(long seed) {
    run(
        seed,
        "",
        (cluster, scenario) -> {
          for (var i = 0; i < 100; i++) {
            scenario.commit(scenario.randomCommand(i));
          }
        });
  }

  /** A single peer crashes again and again, so that no other peer can repair a loss. */
  public static void crashesAfterCheckpoints(long seed) {
    run(
        simulation(seed, SHORT_LOG).peers(1),
        (cluster, scenario) -> {
          for (var i = 0; i < 10; i++) {
            scenario.write(30);
            cluster.peers().forEach(cluster::crash);
            cluster.peers().forEach(cluster::start);
          }
        });
  }

  /** Each node in turn loses its event store, but keeps its journal and its snapshot. */
  public static void lostStores(long seed) {
    run(
        seed,
        SHORT_LOG,
        (cluster, scenario) -> {
          for (var peer : cluster.peers()) {
            scenario.write(30);
            cluster.crash(peer);
            SimulatedStore.on(cluster.disk(peer)).lose();
            cluster.start(peer);
            scenario.check();
          }
        });
  }

  /** A follower needs a slow copy, during which the writes far exceed the log that is kept. */
  private static void runCopy(long seed, BiConsumer<StoreScenarios, PeerId> ofFollower) {
    run(
        seed,
        SHORT_LOG + ", snapshots.pin-size = 64 KiB",
        (cluster, scenario) -> {
          var follower = cluster.others(cluster.awaitLeader()).get(0);
          cluster.crash(follower);
          scenario.fill();
          cluster.runFor(Duration.ofSeconds(3));
          scenario.slowLinksTo(follower);
          ofFollower.accept(scenario, follower);
        });
  }

  /** Faults interrupt a copy, which goes on from one checkpoint, and fetches few files twice. */
  public static void longCopy(long seed) {
    runCopy(seed, StoreScenarios::longCopy);
  }

  private void longCopy(PeerId follower) {
    cluster.start(follower);
    writeUntilCopied(follower, 0.2);
    var source = cluster.awaitLeader();
    cluster.crash(source);
    // Without the follower there is no quorum for writes, but one for an election.
    cluster.awaitLeader();
    cluster.start(source);
    writeUntilCopied(follower, 0.35);
    cluster.others(follower).forEach(cluster::crash);
    cluster.others(follower).forEach(cluster::start);
    writeUntilCopied(follower, 0.5);
    cluster.isolate(follower);
    writeRandomKeys(100);
    cluster.heal();
    slowLinksTo(follower);
    copies.network().flipNextPiece();
    writeUntilCopied(follower, 0.65);
    cluster.crash(follower);
    writeRandomKeys(20);
    cluster.start(follower);
    writeUntil("the follower is on the log", () -> cluster.applied(follower).size() > 100);
    assertThat(copies.network().checkpoints()).isOne();
    assertThat(copies.network().fileBytes()).isLessThan(2 * FILLED_BYTES);
  }

  /** A leader must not keep the log of a whole copy, nor make its follower replay that. */
  public static void movingOffer(long seed) {
    runCopy(
        seed,
        (scenario, follower) -> {
          var cluster = scenario.cluster;
          cluster.start(follower);
          scenario.writeUntilCopied(follower, 0.8);
          var applied = cluster.status(cluster.awaitLeader()).orElseThrow().lastApplied();
          var installed = new ArrayList<LogIndex>();
          scenario.writeUntil(
              "a snapshot is installed",
              () -> {
                var index = cluster.status(follower).orElseThrow().lastApplied();
                return index.value() > 50 && installed.add(index);
              });
          assertThat(installed.get(0).value()).isGreaterThan(applied.value() - 20);
        });
  }

  /**
   * A follower has its disk fail at random writes of its copy, and crashes, while keys are deleted
   * and put again.
   */
  public static void interruptedCopy(long seed) {
    runCopy(seed, StoreScenarios::interruptedCopy);
  }

  private void interruptedCopy(PeerId follower) {
    var disk = SimulatedStore.on(cluster.disk(follower));
    for (var cut = 0; cut < 4; cut++) {
      cluster.start(follower);
      disk.failAfter(random.nextInt(100));
      for (var i = 0; i < 10; i++) {
        writeAnyKeys();
        cluster.runFor(Duration.ofMillis(150));
      }
      cluster.crash(follower);
    }
    disk.failAfter(Long.MAX_VALUE);
    cluster.start(follower);
    for (var i = 0; i < 30; i++) {
      writeAnyKeys();
      cluster.runFor(Duration.ofMillis(100));
    }
  }

  /** A follower has all its data from a copy, and no log, when the power of all peers fails. */
  public static void crashAfterCopy(long seed) {
    runCopy(
        seed,
        (scenario, follower) -> {
          var cluster = scenario.cluster;
          cluster.start(follower);
          scenario.writeUntil("the installation", () -> cluster.applied(follower).size() > 100);
          cluster.runFor(Duration.ofMillis(50));
          cluster.peers().forEach(cluster::crash);
          cluster.start(follower);
          cluster.runFor(Duration.ofMillis(100));
          assertThat(cluster.status(follower).orElseThrow().lastApplied().value()).isPositive();
        });
  }

  /**
   * The source is lost for good, and the next leader can't commit without the follower. With an odd
   * seed, the follower has just switched to data that is newer than what that leader has applied.
   */
  public static void lostSource(long seed) {
    runCopy(
        seed,
        (scenario, follower) -> {
          var cluster = scenario.cluster;
          var leader = cluster.awaitLeader();
          var successor =
              cluster.others(leader).stream().filter(it -> !it.equals(follower)).findFirst().get();
          scenario.writeRandomKeys(1);
          cluster.crash(successor); // Before it learns of the commit.
          cluster.start(follower);
          cluster.await(
              "the copy",
              () ->
                  seed % 2 == 1
                      ? scenario.replica(follower).whenStored(100).isDone()
                      : scenario.hasCopied(follower, 0.5));
          cluster.crash(leader);
          cluster.start(successor);
          cluster.runFor(Duration.ofSeconds(20));
          scenario.writeRandomKeys(1);
          cluster.start(leader);
        });
  }

  /**
   * A new voter's copy takes longer than a membership change waits for progress. Another one lacks
   * the space for its copy, and must not keep the change waiting.
   */
  public static void newVoters(long seed) {
    run(
        seed,
        SHORT_LOG + ", membership.catch-up-timeout = 1s",
        (cluster, scenario) -> {
          scenario.fill();
          cluster.runFor(Duration.ofSeconds(3));
          var slow = PeerId.of("slow");
          cluster.join(slow);
          cluster
              .others(slow)
              .forEach(it -> cluster.network().slow(it, slow, Duration.ofMillis(100)));
          var start = cluster.time();
          assertThat(scenario.addVoter(slow)).as("the slow voter is added").isTrue();
          assertThat(cluster.time().minus(start)).isGreaterThan(Duration.ofMillis(1500));

          var full = PeerId.of("full");
          cluster.join(full);
          SimulatedStore.on(cluster.disk(full)).leaveSpare(FILLED_BYTES / 2);
          assertThat(scenario.addVoter(full)).as("the full voter is added").isFalse();
        });
  }

  private boolean addVoter(PeerId peer) {
    var change = cluster.members().orElseThrow().change().add(peer);
    var reply = cluster.admin().change(cluster.awaitLeader(), change);
    cluster.await("the end of the change", Duration.ofSeconds(30), () -> reply.get().isPresent());
    return reply.get().orElseThrow().isSuccess();
  }

  /** Stores 100 keys of 8 KiB. */
  private void fill() {
    var fence = commit(new BeginEpoch());
    for (var key = 0; key < 100; key++) {
      var put = Mutations.builder().put(new byte[] {(byte) key}, new byte[8 << 10]).build();
      fence = commit(new Batch(fence.epoch(), fence.lastBatch() + 1, put));
    }
  }

  /** Changes a tenth of the keys, all over their range, so that the others stay large. */
  private void writeRandomKeys(int batches) {
    var fence = commit(new BeginEpoch());
    for (var i = 0; i < batches; i++) {
      var changes =
          Mutations.builder()
              .delete(new byte[] {(byte) (10 * random.nextInt(10))})
              .put(
                  new byte[] {(byte) (10 * random.nextInt(10))},
                  ByteBuffer.allocate(8).putLong(random.nextLong()).array());
      fence = commit(new Batch(fence.epoch(), fence.lastBatch() + 1, changes.build()));
    }
  }

  /** Deletes two keys, and puts one of them again. */
  private void writeAnyKeys() {
    var fence = commit(new BeginEpoch());
    var again = key();
    var value = ByteBuffer.allocate(8 << 10).putLong(random.nextLong()).array();
    var changes = Mutations.builder().delete(key()).delete(again).put(again, value);
    commit(new Batch(fence.epoch(), fence.lastBatch() + 1, changes.build()));
  }

  private void slowLinksTo(PeerId peer) {
    cluster.others(peer).forEach(it -> cluster.network().slow(it, peer, Duration.ofMillis(60)));
  }

  private void writeUntilCopied(PeerId peer, double fraction) {
    writeUntil("a copied fraction of " + fraction, () -> hasCopied(peer, fraction));
  }

  private void writeUntil(String goal, BooleanSupplier isReached) {
    var deadline = cluster.time().plusSeconds(30);
    while (!isReached.getAsBoolean()) {
      assertThat(cluster.time()).as(goal).isLessThan(deadline);
      writeRandomKeys(1);
      cluster.runFor(Duration.ofMillis(10));
    }
  }

  private boolean hasCopied(PeerId peer, double fraction) {
    return cluster.status(peer).filter(it -> it.snapshotProgress() >= fraction).isPresent();
  }

  private Command<?> randomCommand(int number) {
    cluster.running().forEach(this::observe);
    updateModel();
    var next = model.contents.size();
    if (number % 20 == 10) {
      cluster.lastLeader().ifPresent(leader -> cluster.propose(leader, new BeginEpoch()));
    }
    return switch (random.nextInt(8)) {
      case 0 -> batch(model.epoch - 1, next, 8);
      case 1 -> batch(model.epoch, next + random.nextInt(-1, 3), 8);
      default -> batch(model.epoch, next, 8 + random.nextInt(500));
    };
  }

  Batch batch(long epoch, long number, int bytes) {
    var value = ByteBuffer.allocate(bytes).putLong(random.nextLong()).array();
    return new Batch(epoch, number, Mutations.builder().delete(key()).put(key(), value).build());
  }

  private byte[] key() {
    return new byte[] {(byte) random.nextInt(100)};
  }

  <R> R commit(Command<R> command) {
    var request = cluster.propose(cluster.awaitLeader(), command);
    cluster.await("the result of " + command, () -> request.outcome() != Request.Outcome.PENDING);
    return request.result();
  }

  void write(int batches) {
    var fence = commit(new BeginEpoch());
    for (var i = 0; i < batches; i++) {
      fence = commit(batch(fence.epoch(), fence.lastBatch() + 1, 100));
    }
  }

  NodeStore store(PeerId peer) {
    return NodeStore.get(processes.get(peer).system());
  }

  ReplicaStore replica(PeerId peer) {
    var process = processes.get(peer);
    return NodeStore.get(process.system()).replica(process.group(), peer);
  }

  private CompletableFuture<Long> observe(PeerId peer) {
    return replica(peer)
        .read(
            0,
            handle -> {
              var content = new TreeMap<Byte, Long>();
              handle.scan(
                  new byte[0],
                  new byte[] {-1},
                  (key, value) -> content.put(key[0], ByteBuffer.wrap(value).getLong()) == null);
              handles.add(new Seen(handle.lastBatch(), content));
              return handle.lastBatch();
            })
        .toCompletableFuture();
  }

  private void updateModel() {
    processes.keySet().forEach(peer -> model.catchUp(cluster.applied(peer)));
  }

  private void check() {
    if (cluster.hasLostQuorumPermanently()) {
      return;
    }
    cluster.recover();
    cluster.awaitAgreement();
    cluster.runFor(Duration.ofSeconds(2));
    updateModel();
    for (var peer : cluster.runningMembers()) {
      var lastBatch = observe(peer);
      cluster.await("a read on " + peer, lastBatch::isDone);
      assertThat(lastBatch)
          .as("the last batch of " + peer)
          .isCompletedWithValue(model.contents.size() - 1L);
    }
    for (var handle : handles) {
      assertThat(handle.content())
          .as("after batch " + handle.lastBatch())
          .isEqualTo(model.contents.get((int) handle.lastBatch()));
    }
  }
}
