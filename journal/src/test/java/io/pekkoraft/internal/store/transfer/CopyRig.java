package io.pekkoraft.internal.store.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import io.pekkoraft.internal.store.replica.LogReplay;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.PinnedHandle;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A fixture for tests of copying a replica from one node to another. It provides the stores of
 * three nodes with the production code for copies. The test drives the steps of a copy and advances
 * the time.
 */
final class CopyRig {
  static final String GROUP = "g";
  static final GroupId ID = GroupId.of(7);
  static final long RATE = 1 << 20;
  static final Duration TICK = Duration.ofMillis(50);

  final TestNetwork network = new TestNetwork();
  final Node first;
  final Node second;
  final Node receiver;

  /** Its offers make the receiver request the copy. */
  Node leader;

  /** Whether a request that gets no reply times out. */
  boolean hasTimeouts;

  private final Map<CompletableFuture<?>, Long> deadlines = new LinkedHashMap<>();
  private final Map<PeerId, Node> nodes = new TreeMap<>();
  private final Random random = new Random(1);
  private long nanos;
  private final SystemClock clock =
      new SystemClock() {
        @Override
        public long nanoTime() {
          return nanos;
        }

        @Override
        public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
          if (hasTimeouts && !future.isDone()) {
            deadlines.put(future, nanos + timeout.toNanos());
          }
          return future;
        }
      };

  /** Opens the disk of a node, at each start. */
  interface Disks {
    StoreFiles open(PeerId node);
  }

  final class Node implements TestNetwork.Link {
    final PeerId peer;
    final Path directory;
    final List<Mutations> log = new ArrayList<>();
    long spareBytes = Long.MAX_VALUE;
    boolean isReachable = true;

    /** Requests to this node get no reply, and time out only if the rig {@link #hasTimeouts}. */
    boolean swallowsRequests;

    NodeStore store;
    CheckpointService service;
    ReplicaCopyQueue copies;
    private final Disks disks;
    private CheckpointLeases leases;
    private LogReplay run;

    private Node(String name, Path parent, Disks disks) {
      this.peer = PeerId.of(name);
      this.directory = parent.resolve(name).resolve("state");
      this.disks = disks;
      nodes.put(peer, this);
      start();
    }

    /** Starts a process, which replays the log. */
    void start() {
      var environment =
          new NodeStore.Environment(
              Runnable::run, workload -> Runnable::run, Long.MAX_VALUE, () -> spareBytes, clock);
      store = new NodeStore(disks.open(peer), directory, environment);
      store.quarantine().enableIf(() -> true);
      run = new LogReplay(store, GROUP, peer, ID, log);
      leases = new CheckpointLeases(store, clock);
      var holder = new CheckpointHolder(store, action -> action.accept(leases));
      service = new CheckpointService(network.join(peer, this), Runnable::run, Optional.of(holder));
      var throttle = new Throttle(RATE, clock::nanoTime);
      copies =
          new ReplicaCopyQueue(
              new CheckpointDownload.Setup(store, service, TestNetwork::nodeOf, throttle, clock));
    }

    @Override
    public <R> CompletableFuture<R> carry(
        PeerId to, Supplier<CompletableFuture<R>> answer, Duration timeout) {
      if (nodes.get(to).swallowsRequests) {
        return new CompletableFuture<>();
      }
      return nodes.get(to).isReachable
          ? answer.get()
          : CompletableFuture.failedFuture(new IllegalStateException("no connection to " + to));
    }

    Replica replica() {
      return store.replica(GROUP, peer);
    }

    void apply(Mutations batch) {
      log.add(batch);
      run.apply(batch);
    }

    long lastBatch() {
      return replica().stored().lastBatch();
    }

    PinnedHandle.Digest digest() {
      try (var handle = replica().pin()) {
        return handle.digest(handle.lastBatch(), Bytes.EMPTY, Integer.MAX_VALUE);
      }
    }
  }

  CopyRig(Path parent, Disks disks) {
    first = new Node("first", parent, disks);
    second = new Node("second", parent, disks);
    receiver = new Node("receiver", parent, disks);
    leader = first;
  }

  Mutations put(int key, int size) {
    var value = new byte[size];
    random.nextBytes(value);
    return Mutations.builder().put(new byte[] {(byte) key}, value).build();
  }

  void commit(Mutations batch) {
    first.apply(batch);
    second.apply(batch);
  }

  /** Gives the first node so many tables, and the second one other files with the same data. */
  void fill(int tables, int bytesEach) {
    for (var key = 0; key < tables; key++) {
      commit(put(key, bytesEach));
      first.replica().flush();
    }
    second.replica().flush();
  }

  Duration time() {
    return Duration.ofNanos(nanos);
  }

  /** The leader offers a snapshot of all its batches, and the receiver does one step. */
  void step() {
    receiver.copies.request(receiver.replica(), leader.peer, leader.log.size());
    stepUnasked();
  }

  void stepUnasked() {
    if (!receiver.copies.step().equals(BackgroundJob.Next.NOW)) {
      nanos += TICK.toNanos();
    }
    for (var future : List.copyOf(deadlines.keySet())) {
      if (deadlines.get(future) <= nanos) {
        deadlines.remove(future);
        future.completeExceptionally(new TimeoutException());
      }
    }
  }

  void stepUntil(BooleanSupplier condition) {
    for (var steps = 0; !condition.getAsBoolean(); steps++) {
      assertThat(steps).as("the steps of a copy at %s", progress()).isLessThan(2000);
      step();
    }
  }

  void stepFor(Duration duration) {
    var end = time().plus(duration);
    stepUntil(() -> time().compareTo(end) >= 0);
  }

  /** Lets time pass without an offer. */
  void idle(Duration duration) {
    for (var part = 0; part < 2; part++) {
      nodes.values().forEach(node -> node.leases.step());
      stepUnasked();
      nanos += part == 0 ? duration.toNanos() : 0;
    }
  }

  Optional<CopyProgress> progress() {
    return receiver.copies.progressOf(receiver.replica());
  }

  Optional<String> problem() {
    return progress().flatMap(CopyProgress::problem);
  }

  void copyHalf() {
    stepUntil(() -> progress().filter(it -> it.fraction() >= 0.5).isPresent());
  }

  /** Completes the copy, which must be exact, and must leave nothing behind on the receiver. */
  void finish() {
    stepUntil(() -> receiver.lastBatch() >= leader.log.size() && progress().isEmpty());
    assertThat(receiver.replica().position()).isEqualTo(leader.replica().position());
    assertThat(receiver.digest()).isEqualTo(leader.digest());
    idle(DownloadTimeout.MIN.plus(TICK));
    assertThat(receiver.replica().unfinishedCopy()).isEmpty();
    assertThat(leader.replica().checkpointIds()).isEmpty();
    assertThat(leader.replica().retainedBytes()).isZero();
  }

  void close() {
    nodes.values().forEach(node -> node.store.close());
  }
}
