package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand.Claim;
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

/** Simulated groups on the event store. Every view of every replica must match a model. */
public final class StoreStories {
  static final String SHORT_LOG = "snapshots { min-entries = 5, max-entries = 20, keep-size = 0 }";

  /** Peers keep only 1 KiB of entries in memory. */
  private static final String UNLOADING =
      "\nsnapshots { max-size = 64 KiB, max-log-size = 512 KiB }";

  private final Cluster cluster;
  private final SplittableRandom random;
  private final Map<PeerId, PeerProcess> processes = new TreeMap<>();
  private final List<Seen> views = new ArrayList<>();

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

  private StoreStories(Cluster cluster) {
    this.cluster = cluster;
    this.random = cluster.random();
    cluster.runInEachProcess(process -> processes.put(process.peer(), process));
  }

  static void run(long seed, String settings, BiConsumer<Cluster, StoreStories> story) {
    run(simulation(seed, settings), story);
  }

  private static Simulation simulation(long seed, String settings) {
    return SimulatedStore.simulation().seed(seed).settings(settings);
  }

  private static void run(Simulation simulation, BiConsumer<Cluster, StoreStories> story) {
    simulation.run(
        cluster -> {
          var stories = new StoreStories(cluster);
          story.accept(cluster, stories);
          stories.check();
        });
  }

  /** Random faults, with writers that are often outdated. */
  public static void chaos(long seed) {
    run(
        seed,
        Chaos.settings(seed) + (seed % 2 == 0 ? "" : UNLOADING),
        (cluster, story) -> Chaos.run(cluster, Duration.ofSeconds(20), story::randomCommand));
  }

  /** Outdated writers without faults. */
  public static void outdatedWriters(long seed) {
    run(
        seed,
        "",
        (cluster, story) -> {
          for (var i = 0; i < 100; i++) {
            story.commit(story.randomCommand(i));
          }
        });
  }

  /** A single peer crashes again and again, so that no other peer can repair a loss. */
  public static void crashesAfterCheckpoints(long seed) {
    run(
        simulation(seed, SHORT_LOG).peers(1),
        (cluster, story) -> {
          for (var i = 0; i < 10; i++) {
            story.write(30);
            cluster.peers().forEach(cluster::crash);
            cluster.peers().forEach(cluster::start);
          }
        });
  }

  /** Each node in turn loses its event store, but keeps its journal and its checkpoint. */
  public static void lostStores(long seed) {
    run(
        seed,
        SHORT_LOG,
        (cluster, story) -> {
          for (var peer : cluster.peers()) {
            story.write(30);
            cluster.crash(peer);
            SimulatedStore.on(cluster.disk(peer)).lose();
            cluster.start(peer);
            story.check();
          }
        });
  }

  /**
   * A follower needs a copy of many parts, while writes go on and faults interrupt it. The
   * follower's position must never go back, except to its last flush when it crashes.
   */
  public static void longCopy(long seed) {
    run(
        seed,
        SHORT_LOG + ", snapshots { pin-size = 64 KiB, chunk-size = 2 KiB, window-size = 2 KiB }",
        (cluster, story) -> {
          var follower = cluster.others(cluster.awaitLeader()).get(0);
          cluster.crash(follower);
          story.fill();
          cluster.runFor(Duration.ofSeconds(3));
          cluster.start(follower);
          story.slowLinksTo(follower);
          story.writeUntilCopied(follower, 0, 30);

          var leader = cluster.awaitLeader();
          cluster.crash(leader);
          // Without the follower there is no quorum for writes, but one for an election.
          cluster.await("the next leader continues", () -> story.hasCopied(follower, 30, 35));
          cluster.start(leader);
          story.writeUntilCopied(follower, 35, 45);

          cluster.others(follower).forEach(cluster::crash);
          cluster.others(follower).forEach(cluster::start);
          story.writeUntilCopied(follower, 45, 60);

          cluster.isolate(follower);
          story.writeRandomKeys(100);
          cluster.heal();
          story.slowLinksTo(follower);
          story.writeUntilCopied(follower, 60, 80);

          cluster.crash(follower);
          story.writeRandomKeys(20);
          cluster.start(follower);
          story.writeUntilCopied(follower, 40, Integer.MAX_VALUE);
        });
  }

  /**
   * A follower has its disk fail at random writes of its copy, and crashes, while keys are deleted
   * and put again.
   */
  public static void interruptedCopy(long seed) {
    run(
        seed,
        SHORT_LOG + ", snapshots { pin-size = 64 KiB, chunk-size = 2 KiB, window-size = 2 KiB }",
        (cluster, story) -> {
          var follower = cluster.others(cluster.awaitLeader()).get(0);
          cluster.crash(follower);
          story.fill();
          cluster.runFor(Duration.ofSeconds(3));
          story.slowLinksTo(follower);
          for (var cut = 0; cut < 3; cut++) {
            cluster.start(follower);
            SimulatedStore.on(cluster.disk(follower)).failAfter(story.random.nextInt(60));
            for (var i = 0; i < 10; i++) {
              story.writeAnyKeys();
              cluster.runFor(Duration.ofMillis(150));
            }
            cluster.crash(follower);
          }
          SimulatedStore.on(cluster.disk(follower)).failAfter(Long.MAX_VALUE);
          cluster.start(follower);
          for (var i = 0; i < 30; i++) {
            story.writeAnyKeys();
            cluster.runFor(Duration.ofMillis(100));
          }
        });
  }

  /** The next leader has applied less than the copy has, and can't commit without the follower. */
  public static void copyAheadOfLeader(long seed) {
    run(
        seed,
        SHORT_LOG + ", snapshots { pin-size = 64 KiB, chunk-size = 2 KiB, window-size = 2 KiB }",
        (cluster, story) -> {
          var leader = cluster.awaitLeader();
          var follower = cluster.others(leader).get(0);
          var successor = cluster.others(leader).get(1);
          cluster.crash(follower);
          story.fill();
          cluster.runFor(Duration.ofSeconds(3));
          cluster.start(follower);
          story.slowLinksTo(follower);
          story.writeUntilCopied(follower, 0, 30);
          story.writeRandomKeys(1);
          cluster.crash(successor); // Before it learns of the commit.
          // Two parts were under way before that batch.
          cluster.await("the copy has that batch", () -> story.hasCopied(follower, 30, 35));

          cluster.crash(leader);
          cluster.start(successor);
          cluster.runFor(Duration.ofSeconds(30));
          assertThat(story.hasCopied(follower, 35, 40)).as("continued at once").isFalse();

          cluster.runFor(Duration.ofMinutes(1));
          assertThat(story.hasCopied(follower, 0, Integer.MAX_VALUE)).as("copied").isTrue();
          story.writeRandomKeys(1);
          cluster.start(leader);
        });
  }

  /** Stores keys of 8 KiB, each of which fills a part. */
  private void fill() {
    var fence = commit(new Claim());
    for (var key = 0; key < 100; key++) {
      var put = Mutations.builder().put(new byte[] {(byte) key}, new byte[8 << 10]).build();
      fence = commit(new Batch(fence.epoch(), fence.lastBatch() + 1, put));
    }
  }

  /** Changes a tenth of the keys, all over their range, so that the others stay large. */
  private void writeRandomKeys(int batches) {
    var fence = commit(new Claim());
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
    var fence = commit(new Claim());
    var again = key();
    var value = ByteBuffer.allocate(8 << 10).putLong(random.nextLong()).array();
    var changes = Mutations.builder().delete(key()).delete(again).put(again, value);
    commit(new Batch(fence.epoch(), fence.lastBatch() + 1, changes.build()));
  }

  private void slowLinksTo(PeerId peer) {
    cluster.others(peer).forEach(it -> cluster.network().slow(it, peer, Duration.ofMillis(10)));
  }

  private void writeUntilCopied(PeerId peer, int atLeast, int key) {
    var deadline = cluster.time().plusSeconds(30);
    while (!hasCopied(peer, atLeast, key)) {
      assertThat(cluster.time()).as("the time of the copy").isLessThan(deadline);
      writeRandomKeys(1);
      cluster.runFor(Duration.ofMillis(10));
    }
  }

  /** Whether a peer's copy has reached a key. It must not have gone back before {@code atLeast}. */
  private boolean hasCopied(PeerId peer, int atLeast, int key) {
    if (replica(peer).whenStored(100).isDone()) {
      assertThat(key).as("the end of the copy").isEqualTo(Integer.MAX_VALUE);
      return true;
    }
    return false;
  }

  private Command<?> randomCommand(int number) {
    cluster.running().forEach(this::observe);
    updateModel();
    var next = model.contents.size();
    if (number % 20 == 10) {
      cluster.lastLeader().ifPresent(leader -> cluster.propose(leader, new Claim()));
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
    var fence = commit(new Claim());
    for (var i = 0; i < batches; i++) {
      fence = commit(batch(fence.epoch(), fence.lastBatch() + 1, 100));
    }
  }

  long nanoTime(PeerId peer) {
    return Ask.in(processes.get(peer).system()).nanoTime();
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
            view -> {
              var content = new TreeMap<Byte, Long>();
              view.scan(
                  new byte[0],
                  new byte[] {-1},
                  (key, value) -> content.put(key[0], ByteBuffer.wrap(value).getLong()) == null);
              views.add(new Seen(view.lastBatch(), content));
              return view.lastBatch();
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
    for (var view : views) {
      assertThat(view.content())
          .as("after batch " + view.lastBatch())
          .isEqualTo(model.contents.get((int) view.lastBatch()));
    }
  }
}
