package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.clock.ClockReading;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.BitFlips;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import io.pekkoraft.internal.eventstore.rocksdb.RocksFiles;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.raft.persistence.DiskState;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import io.pekkoraft.testkit.SimulatedEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies between the stores of three nodes. Each key of the initial data fills one part. */
class ReplicaCopyTest {
  private static final PeerId PEER = PeerId.of("p");
  private static final int KEYS = 40;
  private static final int PART_BYTES = 100;
  private static final Instant WRITTEN = Instant.parse("2026-01-01T00:00:00Z");
  private static final Bytes CHECKPOINT = Bytes.wrap(new byte[] {7});

  private final Node first = new Node();
  private final Node second = new Node();
  private final Node receiver = new Node();
  private Optional<CopyCursor> cursor = Optional.empty();

  private static class Node implements DiskState.Listener {
    /** The disk fails after so many further writes. */
    int writesLeft = Integer.MAX_VALUE;

    final SimulatedEngine files =
        new SimulatedEngine(() -> 0, () -> writesLeft-- <= 0, () -> false);
    final List<Mutations> log = new ArrayList<>();
    final Supplier<StorageEngine> opener;
    long spareBytes = Long.MAX_VALUE;
    long throttledBytes;
    NodeStore store;
    ReplicaBinding disk;
    Fence fence;

    Node() {
      opener = files::open;
      restart();
    }

    /** A node with real files. */
    Node(Path directory) {
      opener = () -> RocksEngine.open(directory, 16 << 20);
      restart();
    }

    /** Loses all that was not flushed, and replays the log. */
    void restart() {
      writesLeft = Integer.MAX_VALUE;
      var environment =
          new NodeStore.Environment(
              Runnable::run,
              workload -> Runnable::run,
              Long.MAX_VALUE,
              () -> spareBytes,
              bytes -> throttledBytes += bytes);
      store = new NodeStore(opener, environment);
      disk = store.attach("g", PEER);
      disk.start(GroupId.of(7), this);
      fence = Fence.INITIAL;
      log.forEach(this::enqueue);
    }

    void apply(Mutations batch) {
      log.add(batch);
      enqueue(batch);
    }

    private void enqueue(Mutations batch) {
      fence = fence.after(new Batch(0, fence.lastBatch() + 1, batch));
      disk.enqueue(fence, batch);
    }

    /** The size of the value of each key. */
    Map<Bytes, Integer> content() {
      var content = new TreeMap<Bytes, Integer>((a, b) -> a.buffer().compareTo(b.buffer()));
      try (var view = disk.view(true)) {
        view.scan(
            new byte[0],
            Optional.empty(),
            (key, value) -> content.put(Bytes.wrap(key), value.length) == null);
      }
      return content;
    }

    PinnedView.Digest digest() {
      try (var view = disk.pin()) {
        return view.digest(view.lastBatch(), Bytes.EMPTY, Integer.MAX_VALUE);
      }
    }

    long keptBytes() {
      return disk.database().ranges().sizeOf(CopyBacklog.RANGE);
    }

    boolean hasPartialCopy() {
      return store.partialCopy("g", PEER).isPresent();
    }

    void idle() {
      store.reclaimSpace(() -> 0);
      store.reclaimSpace(() -> CopyTimeout.MAX_IDLE.toNanos() + 1);
    }

    @Override
    public void caughtUp() {}

    @Override
    public void failed(Throwable cause) {
      if (writesLeft >= 0) {
        throw new AssertionError(cause);
      }
    }
  }

  ReplicaCopyTest() {
    for (var key = 0; key < KEYS; key++) {
      commit(put(key, PART_BYTES));
    }
    first.disk.flush();
    second.disk.flush();
  }

  private static Mutations stamped(Mutations.Builder changes) {
    var time = new ClockReading(WRITTEN.toEpochMilli(), true);
    return changes.stamp(new Mutations.Stamp(1, 1, time)).build();
  }

  private static Mutations put(int key, int size) {
    return stamped(Mutations.builder().put(new byte[] {(byte) key}, new byte[size]));
  }

  private static Mutations delete(int key) {
    return stamped(Mutations.builder().delete(new byte[] {(byte) key}));
  }

  private void commit(Mutations batch) {
    first.apply(batch);
    second.apply(batch);
  }

  private Bytes read(Node leader) {
    return leader.disk.readPart(CHECKPOINT, cursor, PART_BYTES);
  }

  /** Returns whether the copy is complete. */
  private boolean store(Bytes part) {
    var copy = receiver.disk.storePart(part);
    cursor =
        copy instanceof DiskState.Copy.Partial partial
            ? Optional.of(partial.cursor())
            : Optional.empty();
    var after = cursor.map(CopyCursor::keepAfter).orElse(CopyCursor.KEEP_NONE);
    first.disk.keepChanges(after);
    second.disk.keepChanges(after);
    return copy.equals(new DiskState.Copy.Complete(CHECKPOINT));
  }

  /** Begins a transfer, and sends so many parts with data. */
  private void send(Node leader, int parts) {
    cursor = Optional.empty();
    for (var i = 0; i <= parts; i++) {
      assertThat(store(read(leader))).isFalse();
    }
  }

  /** Begins a transfer, completes the copy, and returns the number of parts. */
  private int finish(Node leader) {
    cursor = Optional.empty();
    var parts = 1;
    while (!store(read(leader))) {
      assertThat(parts++).isLessThan(10 * KEYS);
    }
    assertThat(receiver.content()).isEqualTo(leader.content());
    assertThat(receiver.disk.position()).isEqualTo(leader.disk.position());
    return parts;
  }

  @Test
  @DisplayName("another leader continues a copy, with the changes since it has stopped")
  void otherLeader() {
    send(first, 30);
    List.of(delete(1), put(2, 5), put(35, 5), delete(35), put(36, 200)).forEach(this::commit);

    assertThat(finish(second)).isLessThan(15);
    assertThat(second.keptBytes()).isZero();
    receiver.restart();
    assertThat(receiver.content()).isEqualTo(first.content());
  }

  @Test
  @DisplayName("a copy continues from the receiver's last flush after all nodes have crashed")
  void crashes() {
    send(first, 20);
    commit(delete(1));
    send(first, 5);
    first.disk.flush();
    commit(delete(2));
    List.of(first, second, receiver).forEach(Node::restart);
    first.disk.flush();

    assertThat(finish(first)).isLessThan(30);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 17, 18, 19})
  @DisplayName(
      "a power cut around an ingestion leaves no key that is deleted before the copy goes on")
  void powerCut(int writes) {

    send(first, 20);
    commit(delete(18));
    send(first, 11);
    receiver.writesLeft = writes;
    assertThatThrownBy(() -> store(read(first))).isInstanceOf(StoreException.class);
    receiver.restart();
    commit(delete(25));

    assertThat(finish(second)).isLessThan(30);
    assertThat(receiver.store.pendingErasure().orElseThrow().since()).isEqualTo(WRITTEN);
  }

  @Test
  @DisplayName("a power cut after the first ingestion does not look like damage")
  void powerCutAfterFirstTable() {

    send(first, 15);
    receiver.writesLeft = 2;
    assertThatThrownBy(() -> store(read(first))).isInstanceOf(StoreException.class);
    receiver.restart();

    finish(first);
  }

  @Test
  @DisplayName(
      "changes reach the keys of an unfinished table, and spare those that come after them")
  void changesBesideTable() {

    send(first, 5);
    List.of(delete(1), put(2, 5), delete(8), put(8, 5)).forEach(this::commit);

    finish(first);
  }

  @Test
  @DisplayName("a part is read ahead once, but the last part has all batches of its checkpoint")
  void readingAhead() {

    send(first, KEYS - 2);
    first.disk.readAhead(PART_BYTES);
    var bytesRead = first.throttledBytes;
    store(read(first));
    assertThat(first.throttledBytes).isEqualTo(bytesRead);
    store(read(first));
    first.disk.readAhead(PART_BYTES);
    commit(delete(1));
    first.disk.flush();

    assertThat(store(read(first))).isTrue();
    assertThat(receiver.content()).isEqualTo(first.content());
  }

  @Test
  @DisplayName("a part with a damaged, repeated or deleting page is refused, and changes nothing")
  void damagedPage() {

    send(first, 20);
    var part = RaftCbor.read(read(first), CopyPart.class);
    var sound = part.pages().get(0);
    var flipped = sound.bytes().toArray();
    flipped[flipped.length - 1] ^= 1;

    for (var pages :
        List.of(
            List.of(new CompressedPage(Bytes.wrap(flipped))),
            List.of(sound, sound),
            List.of(CompressedPage.of(delete(30))))) {
      var bad =
          new CopyPart(CHECKPOINT, KEYS, part.source(), 0, part.from(), List.of(), pages, false);
      assertThatThrownBy(() -> store(Bytes.wrap(RaftCbor.write(bad))))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(finish(first)).isLessThan(25);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("a sender stops at a damaged block of its table, and another one continues the copy")
  void damagedSender(boolean readsAhead, @TempDir Path directory) throws IOException {
    var random = new Random(1);
    for (var key = 0; key < KEYS; key++) {
      var block = new byte[16 << 10];
      random.nextBytes(block);
      commit(stamped(Mutations.builder().put(new byte[] {(byte) key}, block)));
    }
    var failures = new ArrayList<Throwable>();
    var sender =
        new Node(directory) {
          @Override
          public void failed(Throwable cause) {
            failures.add(cause);
          }
        };
    try {
      first.log.forEach(sender::apply);
      sender.disk.flush();
      send(sender, 5);

      BitFlips.flipMiddle(BitFlips.files(directory, ".*[.]sst").get(0));

      assertThatThrownBy(
              () -> {
                while (!store(read(sender))) {
                  if (readsAhead) {
                    sender.disk.readAhead(PART_BYTES);
                  }
                }
              })
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("is damaged");
      assertThat(failures).hasSize(1);
      assertThat(RocksFiles.mark(directory)).isPresent();
      assertThatThrownBy(() -> read(sender)).isInstanceOf(StoreException.class);
    } finally {
      sender.store.close();
    }
    assertThat(receiver.content()).isEmpty();
    assertThat(finish(second)).isLessThan(25);
    assertThat(receiver.digest()).isEqualTo(second.digest());
  }

  @Test
  @DisplayName("a copy has no keys of another group, and counts as unconfirmed")
  void otherGroup() {

    var neighbor = first.store.attach("h", PEER);
    neighbor.start(GroupId.of(8), first);
    neighbor.enqueue(Fence.INITIAL.after(new Batch(0, 1, put(99, 1))), put(99, 1));

    finish(first);

    assertThat(receiver.content()).hasSize(KEYS);
    try (var view = receiver.disk.pin()) {
      assertThat(view.isCopy()).isTrue();
      assertThat(receiver.files.open().ranges())
          .containsExactly(StoredReplica.CATALOG, view.stored().range(), ErasureMarks.RANGE);
    }
  }

  @Test
  @DisplayName("no reader sees a partial copy, and the replica keeps its data meanwhile")
  void invisible() {
    receiver.apply(first.log.get(0));
    receiver.disk.flush();
    send(first, KEYS);
    assertThat(receiver.content()).hasSize(1);

    receiver.restart();
    assertThat(receiver.content()).hasSize(1);
  }

  @Test
  @DisplayName("a last part does not complete a copy that lacks an earlier one")
  void missingPart() {
    send(first, KEYS - 1);
    var missing = read(first);
    store(missing);
    var last = read(first);
    receiver.restart();

    assertThat(store(missing)).isFalse();
    assertThat(store(last)).isFalse();
    finish(first);
  }

  @Test
  @DisplayName("a copy begins again with a leader that has other batches")
  void otherHistory() {
    send(first, 10);
    first.apply(put(1, 1));
    second.apply(put(2, 2));
    send(first, 1);

    assertThat(finish(second)).isGreaterThan(KEYS);
  }

  @Test
  @DisplayName("a copy waits for a leader that has applied less than the last one")
  void leaderIsBehind() {
    send(first, 30);
    first.apply(delete(1));
    send(first, 1);
    send(second, 3);
    second.apply(delete(1));

    assertThat(finish(second)).isLessThan(15);
  }

  @Test
  @DisplayName("a copy ends although the writes add keys faster than its rate allows")
  void growingIndex() {
    for (var parts = 0; !store(read(first)); parts++) {
      assertThat(parts).isLessThan(2 * KEYS);
      for (var i = 0; i < 5; i++) {
        var key = new byte[] {KEYS, (byte) parts, (byte) i};
        commit(Mutations.builder().put(key, new byte[PART_BYTES]).build());
      }
    }

    assertThat(receiver.content()).isEqualTo(first.content());
    assertThat(first.throttledBytes).isLessThan(2 * KEYS * PART_BYTES);
  }

  @Test
  @DisplayName("the rate does not count what was written while the parts only caught up")
  void rateAfterCatchingUp() {
    send(first, 1);
    for (var key = KEYS; key < KEYS + 5; key++) {
      first.apply(put(key, 4 << 20));
    }
    while (!store(read(first))) {
      assertThat(first.throttledBytes).isLessThan(2 * KEYS * PART_BYTES);
    }
  }

  @Test
  @DisplayName("data that is as new as the checkpoint needs no copy")
  void noCopyNeeded() {
    finish(first);
    commit(put(1, 1));

    assertThat(receiver.disk.storePart(read(second))).isInstanceOf(DiskState.Copy.Complete.class);
  }

  @Test
  @DisplayName("a node that is short of space drops the batches, and the copy begins again")
  void limit() {
    send(first, 30);
    first.spareBytes = 0;
    first.apply(put(1, 40 << 20));
    assertThat(first.keptBytes()).isPositive();
    first.apply(put(1, 40 << 20));
    assertThat(first.keptBytes()).isZero();

    assertThat(finish(first)).isGreaterThan(KEYS);
  }

  @Test
  @DisplayName("an abandoned copy leaves nothing behind on any node")
  void abandoned() {
    send(first, 10);
    commit(put(1, 1));
    List.of(first, receiver).forEach(Node::idle);
    commit(put(1, 2));

    assertThat(first.keptBytes()).isZero();
    assertThat(receiver.hasPartialCopy()).isFalse();
    assertThat(receiver.store.pendingErasure().orElseThrow().hasDroppedReplica()).isTrue();
  }

  @Test
  @DisplayName("a partial copy is dropped when the log overtakes it, and with its replica")
  void dropped() {
    send(first, 10);
    first.log.forEach(receiver::apply);
    assertThat(receiver.hasPartialCopy()).isFalse();

    commit(put(1, 1));
    first.disk.flush();
    send(first, 10);
    receiver.store.erase("g", PEER);
    assertThat(receiver.files.open().ranges()).containsExactly(ErasureMarks.RANGE);
  }

  @Test
  @DisplayName("an erasure finds a partial copy, and a rewritten history drops it")
  void notForgotten() {
    send(first, 10);
    assertThat(receiver.store.replicaNames()).containsExactly("g/p");

    receiver.disk.database().reassign("g/p", GroupId.of(8));

    assertThat(receiver.hasPartialCopy()).isFalse();
    assertThat(receiver.store.pendingErasure()).isPresent();
  }

  @Test
  @DisplayName(
      "an erasure waits for the batches that a copy needs, not for its end, and the receiver"
          + " learns of the deletion")
  void erasure() {
    send(first, 10);
    commit(put(1, 1));
    commit(delete(1));

    var answers = new ArrayList<Boolean>();
    second
        .store
        .beginErasure()
        .rewrite(
            (subject, isDone) -> {
              if (subject.contains("copy")) {
                answers.add(isDone.getAsBoolean());
                send(first, 16);
                answers.add(isDone.getAsBoolean());
              }
            });

    assertThat(answers).containsExactly(false, true);
    assertThat(receiver.store.pendingErasure())
        .contains(new PendingErasure(WRITTEN, WRITTEN, false));
  }
}
