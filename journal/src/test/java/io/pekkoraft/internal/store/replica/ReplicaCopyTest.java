package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.testkit.SimulatedFiles;
import io.pekkoraft.testkit.SimulatedStore;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a replica creates checkpoints and is copied to another node, including power cuts and
 * corrupt files. The tests work directly on the disks of three nodes, without Raft and without a
 * network.
 */
@FullTier
class ReplicaCopyTest {
  private static final PeerId PEER = PeerId.of("p");
  private static final GroupId GROUP = GroupId.of(7);
  private static final int KEYS = 6;
  private static final Instant WRITTEN = Instant.parse("2026-01-01T00:00:00Z");

  private final Node first = new Node(0);
  private final Node second = new Node(0);
  private Node receiver = new Node(0);

  private static final class Node implements DiskState.Listener {
    final List<Mutations> log = new ArrayList<>();
    final List<Throwable> failures = new ArrayList<>();
    final SimulatedFiles simulated;

    /** The disk fails after so many further writes. */
    int writesLeft = Integer.MAX_VALUE;

    Runnable onWrite = () -> {};
    long spareBytes = Long.MAX_VALUE;
    long archiveBytes;
    NodeStore store;
    Replica replica;
    ReplicaBinding run;
    Fence fence;

    /**
     * @param seed decides what a power cut keeps; with 0, nothing that is not synced
     */
    Node(long seed) {
      RandomGenerator random = seed == 0 ? () -> 0 : new SplittableRandom(seed);
      simulated = new SimulatedFiles(random, this::failsWrite, () -> false);
      restart();
    }

    private boolean failsWrite() {
      onWrite.run();
      return writesLeft-- <= 0;
    }

    /** Cuts the power, and replays the log. */
    void restart() {
      simulated.losePower();
      start(simulated, SimulatedStore.DIRECTORY);
    }

    void start(StoreFiles files, Path directory) {
      writesLeft = Integer.MAX_VALUE;
      var environment =
          new NodeStore.Environment(
              Runnable::run, workload -> Runnable::run, 1 << 30, () -> spareBytes, SystemClock.JDK);
      store = new NodeStore(files, directory, environment);
      store.keepBacklog(archiveBytes);
      store.quarantine().enableIf(() -> true);
      replica = store.replica("g", PEER);
      run = replica.attach();
      run.start(GROUP, this);
      fence = Fence.INITIAL;
      log.forEach(this::enqueue);
    }

    void apply(Mutations batch) {
      log.add(batch);
      enqueue(batch);
    }

    private void enqueue(Mutations batch) {
      fence = fence.after(batch);
      run.enqueue(fence, batch);
    }

    Checkpoint checkpoint() {
      return replica.createCheckpoint(Checkpoint.Purpose.COPY);
    }

    /** All keys and values. */
    Mutations content() {
      try (var handle = replica.pin()) {
        return handle.page(Bytes.EMPTY, Integer.MAX_VALUE).puts();
      }
    }

    List<String> directories() {
      return simulated.listDirectories(SimulatedStore.DIRECTORY.resolve("g.p"));
    }

    @Override
    public void caughtUp() {}

    @Override
    public void failed(Throwable cause) {
      failures.add(cause);
    }
  }

  /** Both sources have a table for each key. */
  ReplicaCopyTest() {
    for (var key = 0; key < KEYS; key++) {
      commit(put(key, 100));
      first.replica.flush();
      second.replica.flush();
    }
  }

  private static Mutations stamped(Mutations.Builder changes) {
    var time = new ClockReading(WRITTEN.toEpochMilli(), true);
    return changes.writeMarker(new Mutations.WriteMarker(1, 1, time)).build();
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

  /** Pulls at most so many files, and returns how many it has pulled. */
  private int pull(Node source, Checkpoint checkpoint, int maxFiles) {
    var copy = receiver.replica.beginCopy(checkpoint);
    var files = copy.missing().stream().limit(maxFiles).toList();
    for (var file : files) {
      var sink = copy.receive(file);
      var isComplete = false;
      while (!isComplete) {
        isComplete =
            sink.append(
                source.replica.readCheckpoint(checkpoint.id(), file.name(), sink.offset(), 150));
      }
    }
    return files.size();
  }

  /** Completes a copy, and returns how many files that has taken. */
  private int finish(Node source, Checkpoint checkpoint) {
    var pulled = pull(source, checkpoint, Integer.MAX_VALUE);
    receiver.replica.switchToCopy();
    var at = receiver.replica.stored().position();
    assertThat(receiver.replica.catchUp(at, source.replica.batchesAfter(at, 1 << 30))).isTrue();
    receiver.replica.discardCopy();
    assertThat(receiver.content()).isEqualTo(source.content());
    assertThat(receiver.replica.position()).isEqualTo(source.replica.position());
    return pulled;
  }

  @Test
  @DisplayName("a copy and the batches that it needs survive a power cut of both nodes")
  void powerCuts() {
    var checkpoint = first.checkpoint();
    pull(first, checkpoint, 3);
    receiver.replica.beginCopy(checkpoint); // Syncs the names of the files.
    commit(delete(1));
    first.replica.flush();
    commit(delete(2));

    first.restart();
    receiver.restart();

    assertThat(first.replica.checkpoints()).containsExactly(checkpoint);
    assertThat(receiver.replica.unfinishedCopy()).contains(checkpoint);
    assertThat(finish(first, checkpoint)).isEqualTo(checkpoint.files().size() - 3);
  }

  @Test
  @DisplayName("a power cut at any write of a copy leaves the old data or the new, and it goes on")
  void powerCutAtEachWrite() {
    var checkpoint = first.checkpoint();
    for (var seed = 0; seed < 6; seed++) {
      var isSwitched = false;
      for (var writes = 0; !isSwitched; writes++) {
        receiver = new Node(seed);
        receiver.apply(first.log.get(0));
        receiver.replica.flush();
        receiver.log.clear();
        var old = receiver.content();
        receiver.writesLeft = writes;
        try {
          pull(first, checkpoint, Integer.MAX_VALUE);
          isSwitched = receiver.replica.switchToCopy();
        } catch (StoreException | StorageEngine.Failure e) {
          assertThat(receiver.writesLeft).isNegative();
        }

        receiver.restart();

        assertThat(receiver.content()).isIn(isSwitched ? first.content() : old, first.content());
        assertThat(receiver.replica.stored().isCopy()).isEqualTo(!old.equals(receiver.content()));
        finish(first, checkpoint);
        assertThat(receiver.directories()).hasSize(1);
      }
    }
  }

  @Test
  @DisplayName("a switch that was killed before its sync survives a power cut after the restart")
  void killThenPowerCut() {
    var checkpoint = first.checkpoint();
    var isSwitched = false;
    for (var writes = 0; !isSwitched; writes++) {
      receiver = new Node(0);
      pull(first, checkpoint, Integer.MAX_VALUE);
      receiver.writesLeft = writes;
      isSwitched = catchThrowable(receiver.replica::switchToCopy) == null;
      receiver.simulated.kill();
      receiver.start(receiver.simulated, SimulatedStore.DIRECTORY);
      var seen = receiver.content();

      receiver.restart();

      assertThat(receiver.content()).isEqualTo(seen);
    }
  }

  @Test
  @DisplayName("a power cut at any write of a removal leaves all data or none, and no older one")
  void powerCutDuringRemoval() {
    var checkpoint = first.checkpoint();
    for (var seed = 0; seed < 6; seed++) {
      var isRemoved = false;
      for (var writes = 0; !isRemoved; writes++) {
        receiver = new Node(seed);
        finish(first, checkpoint);
        receiver.writesLeft = writes;
        isRemoved = catchThrowable(() -> receiver.store.erase("g", PEER)) == null;

        receiver.restart();

        assertThat(receiver.store.quarantine().entries()).isEmpty();
        assertThat(receiver.content())
            .isIn(Mutations.NONE, isRemoved ? Mutations.NONE : first.content());
        assertThat(receiver.directories()).hasSize(1);
      }
    }
  }

  @Test
  @DisplayName("another source has files of equal name and size, so only equal checksums are kept")
  void otherSource() {
    var checkpoint = second.checkpoint();
    var other = new Node(0);
    for (var key = 0; key < KEYS; key++) {
      other.apply(put(key < 2 ? key : key + 10, 100));
      other.replica.flush();
    }
    pull(other, other.checkpoint(), KEYS);

    assertThat(pull(second, checkpoint, 0)).isZero();

    assertThat(receiver.simulated.list(SimulatedStore.DIRECTORY.resolve("g.p/copy")))
        .as("two equal tables, and the manifest")
        .hasSize(3);
    assertThat(finish(second, checkpoint)).isEqualTo(checkpoint.files().size() - 2);
  }

  @Test
  @DisplayName("a flipped bit in the source is noticed by the receiver, and then by the source")
  void damagedSource() {
    var checkpoint = first.checkpoint();
    var table = checkpoint.files().get(2);
    var database = SimulatedStore.DIRECTORY.resolve("g.p/" + first.replica.databaseNumber());
    first.simulated.flipBit(database.resolve(table.name()), 400);

    assertThatThrownBy(() -> pull(first, checkpoint, KEYS)).hasMessageContaining("wrong checksum");
    assertThatThrownBy(receiver.replica::switchToCopy).isInstanceOf(StoreException.class);
    assertThatThrownBy(() -> first.replica.files().verify(table))
        .hasMessageContaining("is damaged");

    assertThat(first.failures).hasSize(1);
    assertThat(first.replica.checkpoints()).isEmpty();
    assertThat(receiver.content()).isEqualTo(Mutations.NONE);
    finish(second, second.checkpoint());
  }

  @Test
  @DisplayName("files that are not those of their manifest's batch are refused")
  void wrongManifest() {
    var real = first.checkpoint();
    commit(put(1, 1));
    var claimed =
        new Checkpoint("g", PEER, real.id(), real.purpose(), first.replica.stored(), real.files());
    pull(first, claimed, Integer.MAX_VALUE);

    assertThatThrownBy(receiver.replica::switchToCopy).hasMessageContaining("don't match");
    assertThat(receiver.directories()).hasSize(1);
    assertThat(receiver.failures).isEmpty();
  }

  @Test
  @DisplayName("no reader sees an unfinished copy, and a replica that is as new stays as it is")
  void overtaken() {
    receiver.apply(first.log.get(0));
    var old = receiver.content();
    pull(first, first.checkpoint(), Integer.MAX_VALUE);
    assertThat(receiver.content()).isEqualTo(old);
    commit(delete(1));
    first.log.stream().skip(1).forEach(receiver::apply);

    assertThat(receiver.replica.switchToCopy()).isFalse();
    assertThat(receiver.content()).isEqualTo(first.content());
  }

  @Test
  @DisplayName("a copy of another group is refused")
  void otherGroup() {
    var checkpoint = first.checkpoint();
    receiver.replica.attach().start(GroupId.of(8), receiver);

    assertThatThrownBy(() -> receiver.replica.beginCopy(checkpoint))
        .hasMessageContaining("rejects a copy");
  }

  @Test
  @DisplayName("pulled batches are refused after a gap, from another history, and with a wrong bit")
  void wrongBatches() {
    var at = first.checkpoint().position();
    finish(second, second.checkpoint());
    first.apply(put(1, 1));
    var next = first.replica.stored().position();
    first.apply(put(2, 2));
    var page = first.replica.batchesAfter(at, 1);
    var flipped = new RetainedBatches.Page(List.of(put(3, 1)), page.digest());

    assertThat(receiver.replica.catchUp(next, first.replica.batchesAfter(next, 1))).isFalse();
    assertThatThrownBy(() -> receiver.replica.catchUp(at, flipped)).hasMessageContaining("digest");
    receiver.replica.catchUp(
        at, new RetainedBatches.Page(flipped.batches(), at.after(flipped.batches()).digest()));
    assertThat(receiver.replica.catchUp(next, first.replica.batchesAfter(next, 1))).isFalse();
  }

  @Test
  @DisplayName("an empty replica takes the batches after the checkpoint of an empty source")
  void emptySource() {
    var source = new Node(0);
    var start = source.checkpoint().position();
    source.apply(put(1, 1));

    assertThat(receiver.replica.catchUp(start, source.replica.batchesAfter(start, 1))).isTrue();

    assertThat(receiver.replica.position()).isEqualTo(source.replica.position());
  }

  @Test
  @DisplayName("a copy that resumes leaves no further mark for the erasure")
  void oneMark() {
    var checkpoint = first.checkpoint();
    receiver.replica.beginCopy(checkpoint);
    var dropped = receiver.store.dropped();
    assertThat(dropped.marks()).hasSize(1);
    dropped.clear(dropped.marks());

    receiver.replica.beginCopy(checkpoint);

    assertThat(dropped.marks()).isEmpty();
  }

  @Test
  @DisplayName("a read handle of the data that a copy replaces fails, and does not stop the peer")
  void handleAcrossSwitch() {
    receiver.apply(first.log.get(0));
    try (var handle = receiver.replica.pin()) {
      finish(first, first.checkpoint());

      assertThatThrownBy(() -> handle.page(Bytes.EMPTY, 1))
          .hasMessageContaining("replaced by a copy");
      assertThat(receiver.failures).isEmpty();
    }
  }

  @Test
  @DisplayName("a copy stays one across batches and restarts, until a comparison of it confirms it")
  void copyHasNoVote() {
    first.replica.confirm(first.replica.databaseNumber(), WRITTEN);
    finish(first, first.checkpoint());
    var compared = receiver.replica.databaseNumber();
    commit(put(1, 1));
    finish(first, first.checkpoint());
    receiver.replica.confirm(compared, WRITTEN);
    commit(put(1, 2));
    first.log.forEach(receiver::apply);
    receiver.restart();

    assertThat(first.checkpoint().replica().lastScrub()).contains(WRITTEN);
    assertThat(first.replica.stored().isCopy()).isFalse();
    assertThat(receiver.replica.stored().isCopy()).isTrue();
    receiver.replica.confirm(receiver.replica.databaseNumber(), WRITTEN);
    assertThat(receiver.replica.stored().isCopy()).isFalse();
  }

  @Test
  @DisplayName("a copy inherits the erasure mark, which an erasure of the former data does not end")
  void inheritedErasure() {
    commit(delete(1));
    first.log.forEach(receiver::apply);
    var erasure = receiver.replica.beginErasure().orElseThrow();
    commit(put(1, 1));

    finish(first, first.checkpoint());
    assertThat(erasure.rewrite().getAsBoolean()).isTrue();
    erasure.end();

    assertThat(receiver.replica.pendingErasure()).contains(PendingErasure.at(WRITTEN));
    assertThat(receiver.failures).isEmpty();
  }

  @Test
  @DisplayName("an erasure waits for the batches that a checkpoint retains, which bring the mark")
  void erasureOfRetainedBatches() {
    var checkpoint = first.checkpoint();
    commit(delete(1));
    var erasure = first.replica.beginErasure().orElseThrow();
    assertThat(erasure.hasRetainedWrites()).isTrue();

    finish(first, checkpoint);
    first.replica.deleteCheckpoint(checkpoint.id());

    assertThat(erasure.hasRetainedWrites()).isFalse();
    assertThat(receiver.replica.pendingErasure()).contains(PendingErasure.at(WRITTEN));
  }

  @Test
  @DisplayName("the oldest checkpoint decides what is retained, and the last leaves nothing behind")
  void retention() {
    var older = first.checkpoint();
    commit(put(1, 1000));
    var newer = first.checkpoint();
    commit(put(2, 1));
    first.store.reclaimSpace();
    assertThat(first.replica.retainedBytes()).isBetween(1000L, 1200L);

    first.replica.deleteCheckpoint(older.id());
    assertThat(first.replica.batchesAfter(older.position(), 1).batches()).isEmpty();
    assertThat(first.replica.batchesAfter(newer.position(), 1).batches()).hasSize(1);
    first.replica.deleteCheckpoint(newer.id());
    commit(put(3, 1));

    assertThat(first.replica.retainedBytes()).isZero();
    assertThatThrownBy(() -> pull(first, newer, 1)).hasMessageContaining("no longer has");
    first.restart();
    assertThat(first.directories()).hasSize(1);
  }

  @Test
  @DisplayName("what only a checkpoint retains does not count against the limit of the archive")
  void archiveBesideCheckpoint() {
    first.archiveBytes = 1000;
    first.restart();
    var checkpoint = first.checkpoint();
    commit(put(1, 600));
    var archived = first.replica.stored().position();
    first.store.release(List.of(archived));
    commit(put(2, 600));

    assertThat(first.replica.batchesAfter(checkpoint.position(), 9000).batches()).hasSize(2);
    first.replica.deleteCheckpoint(checkpoint.id());
    assertThat(first.store.backlog(archived, 9000).batches()).hasSize(1);
  }

  @Test
  @DisplayName("the checkpoint of a backup outlasts its replica, but not its process")
  void checkpointOfBackup() {
    var checkpoint = first.replica.createCheckpoint(Checkpoint.Purpose.BACKUP);
    first.store.erase("g", PEER);
    assertThat(pull(first, checkpoint, 1)).isOne();

    first.restart();

    assertThat(first.replica.checkpoints()).isEmpty();
    assertThat(first.replica.checkpointIds()).as("for an erasure").containsExactly(checkpoint.id());
    first.store.reclaimSpace();
    assertThat(first.replica.checkpointIds()).isEmpty();
    assertThat(first.directories()).hasSize(1);
  }

  @Test
  @DisplayName("a checkpoint that fails at any write leaves no file, and retains no batch")
  void failedCheckpoint() {
    for (var writes = 0; ; writes++) {
      first.writesLeft = writes;
      if (catchThrowable(first::checkpoint) == null) {
        break;
      }
      first.writesLeft = Integer.MAX_VALUE;
      first.store.reclaimSpace();
      first.restart();
      commit(put(1, 1));

      assertThat(first.directories()).as("after %d writes", writes).hasSize(1);
      assertThat(first.replica.retainedBytes()).isZero();
    }
  }

  @Test
  @DisplayName("an unfinished copy goes with its replica, and when that founds a new group")
  void notForgotten() {
    var checkpoint = first.checkpoint();
    pull(first, checkpoint, 2);
    assertThat(receiver.store.replicaNames()).containsExactly("g/p");
    receiver.replica.reassign(GroupId.of(8), false);
    assertThat(receiver.directories()).doesNotContain("copy");

    pull(first, checkpoint, 2);
    receiver.store.erase("g", PEER);
    assertThat(receiver.directories()).isEmpty();
    assertThatThrownBy(() -> pull(first, checkpoint, 1)).hasMessageContaining("does not run");
  }

  @Test
  @DisplayName("flushes, checkpoints and compactions do their I/O without holding up the writes")
  void withoutLock() throws ReflectiveOperationException {
    var field = Replica.class.getDeclaredField("lock");
    field.setAccessible(true);
    var lock = field.get(first.replica);
    commit(delete(1));
    var erasure = first.replica.beginErasure().orElseThrow();
    var wasHeld = new ArrayList<Boolean>();
    first.onWrite = () -> wasHeld.add(Thread.holdsLock(lock));

    first.replica.flush();
    first.replica.deleteCheckpoint(first.checkpoint().id());
    first.store.reclaimSpace();
    erasure.rewrite();

    assertThat(wasHeld).containsOnly(false);
  }

  /** These take too long to be run for each mutant. */
  @Nested
  class Heavy {
    @Test
    @DisplayName("a copy of RocksDB's files, and the batches after them, equal the source")
    void realFiles(@TempDir Path directory) {
      first.start(new LocalFiles(16 << 20), directory.resolve("first/state"));
      receiver.start(new LocalFiles(16 << 20), directory.resolve("receiver/state"));
      try {
        var checkpoint = first.checkpoint();
        List.of(delete(1), put(2, 5)).forEach(it -> commit(it));
        first.replica.beginErasure().orElseThrow().rewrite();

        finish(first, checkpoint);
        first.replica.deleteCheckpoint(checkpoint.id());

        receiver.replica.files().tables().forEach(receiver.replica.files()::verify);
        assertThat(BitFlips.files(directory, "CURRENT")).as("one for each node").hasSize(2);
      } finally {
        first.store.close();
        receiver.store.close();
      }
    }

    @Test
    @DisplayName("a node that is short of space drops the batches, and keeps the files")
    void limit() {
      var checkpoint = first.checkpoint();
      first.spareBytes = 0;
      first.apply(put(1, 33 << 20));
      assertThat(first.replica.retainedBytes()).isPositive();

      first.apply(put(1, 33 << 20));

      assertThat(first.replica.retainedBytes()).isZero();
      assertThat(pull(first, checkpoint, 1)).isOne();
    }

    @Test
    @DisplayName("many batches are released at once, and the size of the rest survives a restart")
    void largeRelease() {
      first.archiveBytes = 1 << 30;
      first.restart();
      IntStream.range(0, 9000).forEach(i -> first.apply(Mutations.NONE));
      var archived = first.replica.stored().position();
      first.apply(put(1, 1000));

      first.store.release(List.of(archived));
      var retained = first.replica.retainedBytes();
      first.replica.flush();
      first.log.clear();
      first.restart();

      assertThat(first.replica.retainedBytes()).isEqualTo(retained).isBetween(1000L, 1100L);
      assertThat(first.store.backlog(archived, 9000).batches()).hasSize(1);
    }
  }
}
