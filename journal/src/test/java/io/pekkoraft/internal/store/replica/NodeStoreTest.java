package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.RECORD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.testkit.SimulatedFiles;
import io.pekkoraft.testkit.SimulatedStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class NodeStoreTest {
  private static final GroupId GROUP = GroupId.of(7);
  private static final Instant DELETED = Instant.parse("2026-01-01T00:00:00Z");

  private boolean failsWrites;
  private boolean failsReads;
  private final SimulatedFiles files =
      new SimulatedFiles(() -> 0, () -> failsWrites, () -> failsReads);
  private final Queue<Runnable> writerThread = new ArrayDeque<>();
  private long spareBytes = 1;
  private SystemClock clock = SystemClock.JDK;
  private NodeStore store = restart();

  private NodeStore restart() {
    writerThread.clear();
    files.losePower();
    return new NodeStore(
        files,
        SimulatedStore.DIRECTORY,
        new NodeStore.Environment(
            writerThread::add, workload -> Runnable::run, 10_000, () -> spareBytes, clock));
  }

  private static NodeStore realStore(Path dataDirectory) {
    return new NodeStore(
        new LocalFiles(16 << 20),
        dataDirectory.resolve("state"),
        NodeStore.Environment.on(Runnable::run));
  }

  private Replica replica(String peer) {
    return store.replica("g", PeerId.of(peer));
  }

  private void runWriter() {
    while (!writerThread.isEmpty()) {
      writerThread.remove().run();
    }
  }

  /** One run of a peer, from the start of its log. */
  private final class Run implements DiskState.Listener {
    final ReplicaBinding disk;
    final ReplicaStore replica;
    final List<String> notifications = new ArrayList<>();
    Fence fence = Fence.INITIAL;

    Run(String peer) {
      this(peer, GROUP);
    }

    Run(String peer, GroupId group) {
      disk = replica(peer).attach();
      replica = store.replica("g", PeerId.of(peer));
      disk.start(group, this);
    }

    /** Applies a batch that stores a value of {@code size} bytes. */
    Run put(String key, int size) {
      return apply(Mutations.builder().put(key.getBytes(UTF_8), new byte[size]).build());
    }

    Run deleteAt(Instant time) {
      return deleteAt(new ClockReading(time.toEpochMilli(), true));
    }

    Run deleteAt(ClockReading time) {
      var offset = Offsets.at(Long.MAX_VALUE);
      return apply(
          Mutations.builder()
              .delete(new byte[1])
              .writeMarker(new Mutations.WriteMarker(offset, offset, time))
              .build());
    }

    private Run apply(Mutations mutations) {
      fence = fence.after(new Batch(0, fence.lastBatch() + 1, mutations));
      disk.enqueue(fence, mutations);
      return this;
    }

    List<String> content() {
      var content = new ArrayList<String>();
      return replica
          .read(
              fence.lastBatch(),
              handle -> {
                handle.scan(
                    new byte[0],
                    new byte[] {-1},
                    (key, value) -> content.add(new String(key, UTF_8) + "=" + value.length));
                return content;
              })
          .toCompletableFuture()
          .join();
    }

    @Override
    public void caughtUp() {
      notifications.add("caught up");
    }

    @Override
    public void failed(Throwable cause) {
      notifications.add(cause.getMessage());
    }
  }

  @Test
  @DisplayName("a read sees the applied batches of its own replica, even if they are still queued")
  void reads() {
    var p1 = new Run("p1").put("a", 1);
    new Run("p2").put("b", 2);

    assertThat(p1.content()).containsExactly("a=1");
  }

  @Test
  @DisplayName("a batch that is replayed after a restart does not undo later ones")
  void replay() {
    new Run("p1").put("a", 1).put("a", 2).disk.flush();
    store = restart();

    assertThat(new Run("p1").put("a", 1).content()).containsExactly("a=2");
  }

  @Test
  @DisplayName("a failed write stops its peer, and no snapshot or read relies on the lost batches")
  void failedWrite() {
    var p1 = new Run("p1").put("a", 1);
    runWriter();
    var p2 = new Run("p2").put("b", 1);
    runWriter();
    p1.put("a", 2);
    failsWrites = true;
    runWriter();
    failsWrites = false;
    var restarted = new Run("p1");

    assertThat(p1.notifications).containsExactly("The simulated event store failed.");
    assertThat(p2.notifications).isEmpty();
    assertThat(p2.content()).containsExactly("b=1");
    assertThatThrownBy(p1.disk::flush).isInstanceOf(StoreException.class);
    assertThatThrownBy(p1::content).hasMessageContaining("not yet batch 2");
    assertThat(restarted.put("a", 1).content()).containsExactly("a=1");
    assertThat(restarted.notifications).isEmpty();
  }

  @Test
  @DisplayName("a failed read stops only its own peer, and an exception of the reader stops none")
  void failedRead() {
    var p1 = new Run("p1").put("a", 1);
    var p2 = new Run("p2");
    assertThat(p2.replica.read(0, handle -> handle.get(new byte[1]).orElseThrow()))
        .isCompletedExceptionally();
    failsReads = true;

    assertThatThrownBy(p1::content).hasCauseInstanceOf(StoreException.class);
    assertThat(p1.notifications).hasSize(1);
    assertThat(p2.notifications).isEmpty();
  }

  @Test
  @DisplayName("a store that is behind its checkpoint is noticed")
  void behindCheckpoint() {
    var checkpoint = new Run("p1").put("a", 1).fence;
    store = restart();

    assertThatThrownBy(() -> new Run("p1").disk.requireStored(checkpoint))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("has lost data");
  }

  @Test
  @DisplayName("data of another group or another log is neither read nor changed")
  void foreignData() {
    new Run("p1").put("a", 1).disk.flush();

    assertThatThrownBy(new Run("p1", GroupId.of(8))::content)
        .hasMessageContaining("belongs to the group");
    assertThat(new Run("p1").content()).containsExactly("a=1");
    assertThatThrownBy(new Run("p1").put("b", 1).put("c", 1)::content)
        .hasMessageContaining("other batches");
    assertThat(replica("p1").problem()).as("of the data, which stays in place").isPresent();
  }

  @ParameterizedTest
  @ValueSource(strings = {"log", "snapshot"})
  @DisplayName("a store with other batches than its log or snapshot is damaged before any read")
  void divergedData(String refutedBy) throws IOException {
    new Run("p1").put("a", 1).disk.flush();
    var run = new Run("p1");
    runWriter();
    if (refutedBy.equals("log")) {
      run.put("b", 1);
    } else {
      run.fence = new Run("p2").put("b", 1).fence;
      run.disk.requireStored(run.fence);
    }

    assertThatThrownBy(run.put("c", 1)::content).hasMessageContaining("other batches");
    assertThatThrownBy(() -> restart().open()).hasMessageContaining("is damaged");
  }

  @Test
  @DisplayName("peers pause while their share of the queue is full, and are told when it is not")
  void backPressure() {
    var p1 = new Run("p1").put("a", 5000);
    assertThat(p1.disk.isLagging()).isFalse();
    new Run("p2");
    assertThat(p1.disk.isLagging()).isTrue();

    runWriter();

    assertThat(p1.notifications).containsExactly("caught up");
    assertThat(p1.disk.isLagging()).isFalse();
  }

  @Test
  @DisplayName("a reader is notified of a batch, and of the erasure of its replica")
  void notifications() {
    var p1 = new Run("p1");
    var first = p1.replica.whenStored(1);
    var second = p1.replica.whenStored(2);
    p1.put("a", 1);
    runWriter();
    assertThat(first).isCompletedWithValue(1L);
    assertThat(p1.replica.whenStored(1)).isCompletedWithValue(1L);
    assertThat(second).isNotDone();

    p1.disk.flush();
    store.erase("g", PeerId.of("p1"));

    assertThat(second).isCompletedExceptionally();
    assertThat(files.listDirectories(SimulatedStore.DIRECTORY)).isEmpty();
  }

  @Test
  @DisplayName(
      "read handles that are pinned at different batches have equal digests at the same batch")
  void pinnedHandles() {
    var run = new Run("p1").put("b", 1).put("c", 1).put("d", 1);
    try (var early = store.pinAndRecord("g", PeerId.of("p1"))) {
      var deletion = Mutations.builder().delete("c".getBytes(UTF_8)).build();
      run.fence = run.fence.after(new Batch(0, 4, deletion));
      run.disk.enqueue(run.fence, deletion);
      new Run("p2").put("x", 1);
      run.put("a", 1).put("d", 2).put("e", 1);
      try (var late = store.pinAndRecord("g", PeerId.of("p1"))) {
        run.put("d", 3).content();
        for (var from : List.of(Bytes.EMPTY, Bytes.wrap("c".getBytes(UTF_8)))) {
          for (var size : List.of(1, 15, 25, 10_000)) {
            assertThat(early.digest(7, from, size)).isEqualTo(late.digest(7, from, size));
          }
          assertThat(early.digest(8, from, 10_000)).isNotEqualTo(late.digest(7, from, 10_000));
          assertThatThrownBy(() -> late.digest(9, from, 1)).hasMessageContaining("not recorded");
        }
      }
    }
  }

  @Test
  @DisplayName("the digest of a span of several pages covers all its keys and no others")
  void largeSpan() {
    var run = new Run("p1");
    List.of("a", "b", "c", "d", "e", "f").forEach(key -> run.put(key, 150_000));
    run.content();
    try (var handle = store.pin("g", PeerId.of("p1"))) {
      var span = handle.page(Bytes.EMPTY, 700_000);
      var digest = handle.digest(6, Bytes.EMPTY, 700_000);

      assertThat(digest.checksum()).isEqualTo(Checksum.of(span.puts().bytes()));
      assertThat(digest.nextKey()).contains(span.nextKey());
      assertThat(handle.digest(6, Bytes.EMPTY, 1_000_000).nextKey()).isEmpty();
    }
  }

  @Test
  @DisplayName(
      "the pages of a read handle have each key once and no later write, until it is closed")
  void pages() {
    var run = new Run("p1").put("a", 100).put("b", 1).put("c", 1);
    var handle = store.pin("g", PeerId.of("p1"));
    run.put("bb", 1).content();

    var keys = new ArrayList<String>();
    for (var page = handle.page(Bytes.EMPTY, 50);
        page.puts().size() > 0;
        page = handle.page(page.nextKey(), 50)) {
      page.puts().forEach((key, value) -> keys.add(new String(key, UTF_8)), key -> {});
      keys.add("|");
    }
    handle.close();

    assertThat(keys).containsExactly("a", "|", "b", "c", "|");
    assertThatThrownBy(() -> handle.page(Bytes.EMPTY, 50)).hasMessageContaining("is closed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"read", "compaction", "scrub"})
  @DisplayName(
      "damage stops only its replica, whose files stay, in place if they are the only copy")
  void damage(String finder, @TempDir Path directory) throws IOException {
    try (var real = realStore(directory)) {
      store = real;
      var p1 = new Run("p1").put("a", 10_000).put("b", 1_000_000);
      var p2 = new Run("p2").put("a", 1);
      replica("p1").createCheckpoint(Checkpoint.Purpose.COPY);
      var export = store.pin("g", PeerId.of("p1"));
      var table = replica("p1").files().tables().get(0);
      BitFlips.flipMiddle(BitFlips.files(directory, table.name()).get(0));
      p1.deleteAt(DELETED);

      assertThatThrownBy(
              () -> {
                switch (finder) {
                  case "read" -> p1.content();
                  case "compaction" -> replica("p1").beginErasure().orElseThrow().rewrite();
                  default -> replica("p1").files().verify(table);
                }
              })
          .hasMessageContaining("is damaged");

      assertThat(p1.notifications).singleElement().asString().contains("is damaged");
      assertThat(p2.put("b", 1).content()).hasSize(2);
      assertThatThrownBy(() -> export.page(Bytes.EMPTY, 1)).hasMessageContaining("is damaged");
      assertThatThrownBy(store::open).hasMessageContainingAll("No other node", "Restore a backup");
      assertThat(store.quarantine().entries()).isEmpty();

      store.quarantine().enableIf(() -> true);
      var machine = new ReplicaStateMachine();
      var restarted = (ReplicaBinding) machine.attach(store, "g", PeerId.of("p1"));
      assertThatThrownBy(() -> restarted.requireStored(p1.fence))
          .hasMessageContaining("has lost data");
      var kept = store.quarantine().entries().get(0);
      assertThat(directory.resolve(kept.name()).resolve(table.name())).exists();
      assertThat(kept.isOutvoted()).isFalse();
      assertThat(BitFlips.files(directory, "checkpoint-.*")).as("which share the files").isEmpty();
      assertThatThrownBy(() -> machine.reassignTo(GroupId.of(8))).hasMessageContaining("last copy");
    }
  }

  @Test
  @DisplayName("a replica that can't be opened hides neither its own deletions nor those of others")
  void pendingErasureBesideDamage() {
    new Run("p1").deleteAt(DELETED.plusSeconds(1)).disk.flush();
    replica("p1").markDamaged(replica("p1").databaseNumber(), "it differs", false);
    assertThatThrownBy(replica("p1")::stored).hasMessageContaining("No other node");
    assertThat(store.pendingErasure().orElseThrow().since()).isEqualTo(DELETED.plusSeconds(1));

    new Run("p2").deleteAt(DELETED);

    assertThat(store.pendingErasure().orElseThrow().since()).isEqualTo(DELETED);
  }

  @Test
  @DisplayName("an outvoted database is kept across restarts, until it is released")
  void outvoted() {
    new Run("p1").put("a", 1).disk.flush();
    replica("p1").markDamaged(replica("p1").databaseNumber(), "it differs", true);
    store = restart();
    store.quarantine().enableIf(() -> true);
    store.open();
    store = restart();

    var kept = store.quarantine().entries().get(0);
    assertThat(kept.problem()).contains("it differs", "state/g.p1/damaged-");
    assertThat(store.quarantine().release("A test")).containsExactly(kept.name());
    assertThat(store.quarantine().entries()).singleElement().matches(it -> !it.isOutvoted());
    store.quarantine().delete(kept.name());
    assertThat(store.quarantine().entries()).isEmpty();
  }

  @Test
  @DisplayName("a late verdict marks neither the next database, nor one that the store has closed")
  void lateVerdict() {
    store.quarantine().enableIf(() -> true);
    new Run("p1").put("a", 1).content();
    var outvoted = replica("p1").databaseNumber();
    replica("p1").markDamaged(outvoted, "it differs", true);
    var next = new Run("p1").put("a", 1);
    next.content();

    replica("p1").markDamaged(outvoted, "it differs", true);
    var current = replica("p1").databaseNumber();
    store.close();

    assertThatThrownBy(() -> replica("p1").markDamaged(current, "it differs", true))
        .hasMessageContaining("is closed");
    assertThat(next.notifications).isEmpty();
    assertThat(files.allFiles().keySet()).filteredOn(it -> it.endsWith("OUTVOTED")).hasSize(1);
  }

  @Test
  @DisplayName(
      "a replica whose record is missing is not taken for an empty one, and keeps its data")
  void missingRecord() {
    new Run("p1").put("a", 1).disk.flush();
    var engine = StoreDamage.engineOf(replica("p1"));
    engine.write(changes -> changes.delete(RECORD, new byte[0]));
    engine.flush();
    var before = files.allFiles().keySet();

    assertThatThrownBy(() -> restart().open()).hasMessageContaining("no record");
    assertThat(files.allFiles()).containsKeys(before.toArray(Path[]::new));
  }

  private void restartWithBacklog(long maxBytes, long spare) {
    spareBytes = spare;
    store = restart();
    store.keepBacklog(maxBytes);
  }

  private List<Mutations> backlogAfter(long batch) {
    return replica("p1")
        .batchesAfter(new BatchPosition(GROUP.value(), batch, 0), Integer.MAX_VALUE)
        .batches();
  }

  @Test
  @DisplayName(
      "the backlog survives a restart, until its batches are released or the archive is turned off")
  void backlog() {
    restartWithBacklog(1000, 1000);
    new Run("p1").put("a", 400).put("b", 400).disk.flush();
    restartWithBacklog(1000, 1000);
    assertThat(backlogAfter(0)).hasSize(2);

    store.release(List.of(new BatchPosition(GROUP.value() + 1, 9, 0)));
    assertThat(backlogAfter(0)).as("of a group that the archive has yet to reach").hasSize(2);

    store.release(List.of(new BatchPosition(GROUP.value(), 1, 0)));
    new Run("p1").put("a", 400).put("b", 400).put("c", 400).disk.flush();
    assertThat(backlogAfter(0)).isEmpty();
    assertThat(backlogAfter(1)).hasSize(2);

    store = restart();
    store.open();
    store.reclaimSpace();
    assertThat(backlogAfter(1)).isEmpty();
  }

  @Test
  @DisplayName("the smallest page of the backlog has a batch, because an empty one means a gap")
  void smallestBacklogPage() {
    restartWithBacklog(1000, 1000);
    new Run("p1").put("a", 400).put("b", 400);

    assertThat(store.backlog(new BatchPosition(GROUP.value(), 0, 0), 0).batches()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"1000, 9000", "9000, 1000"})
  @DisplayName(
      "the backlog is dropped at its limit, and before it fills the disk; the writes go on")
  void backlogLimit(long maxBytes, long spareBytes) {
    restartWithBacklog(maxBytes, spareBytes);
    var run = new Run("p1").put("a", 600).put("b", 600);

    assertThat(backlogAfter(0)).isEmpty();
    assertThat(run.put("c", 600).content()).hasSize(3);
    assertThat(backlogAfter(2)).hasSize(1);
  }

  @Test
  @DisplayName("a deletion with an uncertain stamp has a mark in the future, like all in doubt")
  void uncertainDeletion() {
    new Run("p1").deleteAt(new ClockReading(DELETED.toEpochMilli(), false)).content();

    assertThat(store.pendingErasure().orElseThrow().latestMark()).isAfter(Instant.now());
  }

  @Test
  @DisplayName(
      "a deletion keeps its time through crashes, until an erasure that began after it has ended")
  void pendingErasure() {
    var run = new Run("p1").put("a", 1);
    assertThat(store.pendingErasure()).isEmpty();
    run.deleteAt(DELETED).deleteAt(DELETED.plusSeconds(1)).disk.flush();
    replica("p1").beginErasure();
    store = restart();
    assertThat(replica("p1").pendingErasure()).contains(PendingErasure.at(DELETED));

    var erasure = replica("p1").beginErasure().orElseThrow();
    var restarted = new Run("p1");
    restarted.fence = run.fence;
    restarted.deleteAt(DELETED.plusSeconds(2)).content();
    erasure.end();
    store = restart();
    assertThat(replica("p1").pendingErasure()).contains(PendingErasure.at(DELETED.plusSeconds(2)));

    replica("p1").beginErasure().orElseThrow().end();
    store = restart();
    assertThat(replica("p1").pendingErasure()).isEmpty();
  }

  /**
   * @param mayHaveMissedDeletions makes the erasure due within minutes after a start
   */
  private void assertPendingAfterRestart(boolean mayHaveMissedDeletions) {
    store = restart();
    assertThat(store.pendingErasure())
        .hasValueSatisfying(pending -> {
          assertThat(pending.since()).isEqualTo(DELETED);
          assertThat(pending.hasDroppedReplica()).isEqualTo(mayHaveMissedDeletions);
        });
  }

  @Test
  @DisplayName("a removed replica leaves the time of its deletion, and may have missed older ones")
  void erasureOfRemovedReplica() {
    new Run("p1").deleteAt(DELETED).disk.flush();

    store.erase("g", PeerId.of("p1"));

    assertPendingAfterRestart(true);
  }

  @Test
  @DisplayName("a damaged replica leaves the time of its deletion, and may have missed older ones")
  void erasureOfDamagedReplica() {
    new Run("p1").deleteAt(DELETED).disk.flush();
    replica("p1").markDamaged(replica("p1").databaseNumber(), "it differs", false);

    store.quarantine().enableIf(() -> true);
    store.open();

    assertPendingAfterRestart(true);
  }

  @Test
  @DisplayName("outvoted files keep the deadline of their deletion, and get no earlier one")
  void erasureOfOutvotedReplica() {
    new Run("p1").deleteAt(DELETED).disk.flush();
    replica("p1").markDamaged(replica("p1").databaseNumber(), "it differs", true);

    store = restart();
    store.quarantine().enableIf(() -> true);
    store.open();

    assertPendingAfterRestart(false);
  }

  @Test
  @DisplayName("a save of the scrub's position removes the key that an interrupted one has left")
  void unfinishedScrubPosition() {
    files.createDirectory(store.directory());
    files.append(store.directory().resolve("SCRUB.new"), Bytes.wrap("secret".getBytes(UTF_8)));
    assertThat(store.readScrubPosition()).isEmpty();

    store.saveScrubPosition(new byte[] {1});

    assertThat(files.allFiles().values()).noneMatch(it -> new String(it, UTF_8).contains("secret"));
    assertThat(store.readScrubPosition().orElseThrow()).containsExactly(1);
  }

  @Test
  @DisplayName("a replica that returns has a new generation, so the scrub begins at its first key")
  void databaseNumberAfterRemoval() {
    var micros = new AtomicLong(1000 * DELETED.toEpochMilli());
    clock =
        new SystemClock() {
          @Override
          public long wallMicros() {
            return micros.addAndGet(1000);
          }
        };
    store = restart();
    new Run("p1").put("a", 1).disk.flush();
    var former = replica("p1").databaseNumber();
    store.erase("g", PeerId.of("p1"));

    store = restart();
    new Run("p1").put("a", 1).disk.flush();

    assertThat(replica("p1").databaseNumber()).isGreaterThan(former);
  }

  @Test
  @DisplayName("an erasure that began before a failure does not end the mark of later deletions")
  void erasureAcrossFailure() {
    var run = new Run("p1").deleteAt(DELETED);
    var erasure = replica("p1").beginErasure().orElseThrow();
    run.deleteAt(DELETED.plusSeconds(1)).disk.flush();
    failsWrites = true;
    assertThatThrownBy(run.put("a", 1).disk::flush).isInstanceOf(StoreException.class);
    failsWrites = false;
    store.open();

    assertThatThrownBy(erasure::end).isInstanceOf(StoreException.class);
    assertThat(replica("p1").pendingErasure()).isPresent();
  }

  @Test
  @DisplayName("an erasure waits until the archive has the earlier writes, and not for later ones")
  void erasureOfBacklog() {
    restartWithBacklog(1000, 1000);
    var run = new Run("p1").put("a", 1).deleteAt(DELETED);
    var erasure = replica("p1").beginErasure().orElseThrow();
    run.deleteAt(DELETED).content();

    store.release(List.of(new BatchPosition(GROUP.value(), 1, 0)));
    assertThat(erasure.hasRetainedWrites()).isTrue();
    store.release(List.of(new BatchPosition(GROUP.value(), 2, 0)));
    assertThat(erasure.hasRetainedWrites()).isFalse();
  }

  @Test
  @DisplayName("the deletions that a restore replays are still to be erased")
  void erasureAfterRestore() {
    try (var restored = new NewStore(files, Path.of("/data/staged"))) {
      restored.write(Mutations.builder().delete(new byte[1]).build());
      restored.adoptAs(Path.of("/data"), "g", PeerId.of("p1"), GROUP);
    }
    store = restart();

    assertThat(replica("p1").pendingErasure()).isPresent();
    assertThat(replica("p1").stored().position())
        .isEqualTo(BatchPosition.of(GROUP.value(), NewStore.fenceOf(GROUP)));
  }

  @Nested
  class OnRocksDb {
    @Test
    @DisplayName(
        "the space of an erased replica is free at once, also if a read handle of it is open")
    void freesSpace(@TempDir Path directory) {
      try (var real = realStore(directory)) {
        store = real;
        var run = new Run("p1").put("a", 1);
        run.disk.flush();
        var handle = store.pin("g", PeerId.of("p1"));

        store.erase("g", PeerId.of("p1"));

        assertThatThrownBy(() -> handle.page(Bytes.EMPTY, 1)).hasMessageContaining("has moved");
        assertThatThrownBy(() -> run.put("b", 1).disk.handle(true))
            .isInstanceOf(StoreException.class);
        assertThat(BitFlips.files(directory, "g.p1")).isEmpty();
      }
    }

    @Test
    @DisplayName("the size of a replica counts its compressed files, and its uncompressed data")
    void size(@TempDir Path directory) {
      try (var real = realStore(directory)) {
        store = real;
        new Run("p1").put("a", 300_000).disk.flush();

        assertThat(replica("p1").files().size().fileBytes()).isBetween(1_000L, 10_000L);
        assertThat(replica("p1").files().size().uncompressedBytes()).isBetween(300_000L, 301_000L);
      }
    }
  }
}
