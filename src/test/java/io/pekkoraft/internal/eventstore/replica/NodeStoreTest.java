package io.pekkoraft.internal.eventstore.replica;

import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.clock.ClockReading;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.BitFlips;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import io.pekkoraft.internal.eventstore.rocksdb.RocksFiles;
import io.pekkoraft.internal.raft.persistence.DiskState;
import io.pekkoraft.internal.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.testkit.SimulatedEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeStoreTest {
  private static final GroupId GROUP = GroupId.of(7);
  private static final Instant DELETED = Instant.parse("2026-01-01T00:00:00Z");

  private boolean failsWrites;
  private boolean failsReads;
  private final SimulatedEngine files =
      new SimulatedEngine(() -> 0, () -> failsWrites, () -> failsReads);
  private final Queue<Runnable> writerThread = new ArrayDeque<>();
  private NodeStore store = restart();

  private NodeStore restart() {
    writerThread.clear();
    return new NodeStore(
        files::open,
        new NodeStore.Environment(
            writerThread::add, workload -> Runnable::run, 10_000, () -> 1, bytes -> {}));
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
      disk = store.attach("g", PeerId.of(peer));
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
              .stamp(new Mutations.Stamp(offset, offset, time))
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
              view -> {
                view.scan(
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
  @DisplayName(
      "a failed write stops all peers, and no checkpoint or read relies on the lost batches")
  void failedWrite() {
    var p1 = new Run("p1").put("a", 1);
    runWriter();
    var p2 = new Run("p2").put("b", 1);
    failsWrites = true;
    runWriter();
    failsWrites = false;
    var restarted = new Run("p1");

    assertThat(p1.notifications)
        .containsExactly("The simulated event store failed.")
        .isEqualTo(p2.notifications);
    assertThatThrownBy(p1.disk::flush).isInstanceOf(StoreException.class);
    assertThatThrownBy(p1::content).hasMessageContaining("not yet batch 1");
    assertThat(restarted.put("a", 1).content()).containsExactly("a=1");
    assertThat(restarted.notifications).isEmpty();
  }

  @Test
  @DisplayName("a failed read stops only its own peer, and an exception of the reader stops none")
  void failedRead() {
    var p1 = new Run("p1").put("a", 1);
    var p2 = new Run("p2");
    assertThat(p2.replica.read(0, view -> view.get(new byte[1]).orElseThrow()))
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
    assertThatThrownBy(new Run("p1").put("b", 1).put("c", 1)::content)
        .hasMessageContaining("other batches");
    assertThat(new Run("p1").content()).containsExactly("a=1");
  }

  @Test
  @DisplayName("a store with other batches than its log or checkpoint is damaged before any read")
  void divergedData() throws IOException {
    new Run("p1").put("a", 1).disk.flush();
    var other = new Run("p1");
    runWriter();
    assertThatThrownBy(other.put("b", 1)::content).hasMessageContaining("is damaged");

    var restarted = new Run("p1");
    restarted.disk.requireStored(other.fence);
    restarted.fence = other.fence;
    assertThatThrownBy(restarted.put("c", 1)::content).hasMessageContaining("is damaged");
  }

  @Test
  @DisplayName("peers pause while the queue is full, and are told when it is not")
  void backPressure() {
    var p1 = new Run("p1").put("a", 5000);
    assertThat(p1.disk.isLagging()).isFalse();
    new Run("p2").put("a", 5000);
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
    assertThat(files.open().ranges()).containsExactly(ErasureMarks.RANGE);
  }

  @Test
  @DisplayName("views that are pinned at different batches have equal digests at the same batch")
  void pinnedViews() {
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
    try (var view = store.pin("g", PeerId.of("p1"))) {
      var span = view.page(Bytes.EMPTY, 700_000);
      var digest = view.digest(6, Bytes.EMPTY, 700_000);

      assertThat(digest.checksum()).isEqualTo(Checksum.of(span.puts().bytes()));
      assertThat(digest.nextKey()).contains(span.nextKey());
      assertThat(view.digest(6, Bytes.EMPTY, 1_000_000).nextKey()).isEmpty();
    }
  }

  @Test
  @DisplayName("the pages of a view have each key once and no later write, until it is closed")
  void pages() {
    var run = new Run("p1").put("a", 100).put("b", 1).put("c", 1);
    var view = store.pin("g", PeerId.of("p1"));
    run.put("bb", 1).content();

    var keys = new ArrayList<String>();
    for (var page = view.page(Bytes.EMPTY, 50);
        page.puts().size() > 0;
        page = view.page(page.nextKey(), 50)) {
      page.puts().forEach((key, value) -> keys.add(new String(key, UTF_8)), key -> {});
      keys.add("|");
    }
    view.close();

    assertThat(keys).containsExactly("a", "|", "b", "c", "|");
    assertThatThrownBy(() -> view.page(Bytes.EMPTY, 50)).hasMessageContaining("is closed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "a quiet node frees the space of an erased replica that a backup has held, also after a"
          + " restart")
  void freesHeldSpace(boolean restarts, @TempDir Path directory) throws IOException {
    Supplier<NodeStore> open =
        () ->
            new NodeStore(
                () -> RocksEngine.open(directory, 16 << 20),
                NodeStore.Environment.on(Runnable::run));
    var value = new byte[1 << 20];
    new Random(1).nextBytes(value);
    store = open.get();
    try {
      var p1 = new Run("p1");
      for (byte key = 0; key < 4; key++) {
        p1.apply(Mutations.builder().put(new byte[] {key}, value).build());
      }
      new Run("p2").put("a", 1).disk.flush();
      try (var backup = store.pin("g", PeerId.of("p2"))) {
        store.erase("g", PeerId.of("p1"));
        store.reclaimSpace(() -> 0);
        assertThat(tableBytes(directory))
            .as("while %s is open", backup)
            .isGreaterThan(value.length);
      }
      if (restarts) {
        store.close();
        store = open.get();
        store.open();
      }

      store.reclaimSpace(Duration.ofMinutes(1)::toNanos);
    } finally {
      store.close();
    }
    assertThat(tableBytes(directory)).isLessThan(value.length);
  }

  private static long tableBytes(Path directory) throws IOException {
    return BitFlips.files(directory, ".*sst").stream()
        .mapToLong(file -> file.toFile().length())
        .sum();
  }

  @ParameterizedTest
  @ValueSource(strings = {"read", "compaction"})
  @DisplayName(
      "damage stops all peers and backups, and the files stay, in place if they are the only copy")
  void damage(String finder, @TempDir Path directory) throws IOException {
    var quarantine = new Quarantine(directory.resolve("state"), () -> 0);
    try (var real = storeWith(quarantine)) {
      store = real;
      var p1 = new Run("p1").put("a", 10_000).put("b", 5_000_000);
      var p2 = new Run("p2").put("a", 1);
      new Run("p3").put("a", 1).disk.flush();
      var backup = store.pin("g", PeerId.of("p2"));
      BitFlips.flipMiddle(BitFlips.files(directory, ".*sst").get(0));
      store.erase("g", PeerId.of("p3"));

      assertThatThrownBy(finder.equals("read") ? p1::content : () -> store.reclaimSpace(() -> 0))
          .hasMessageContaining("is damaged");
      assertThat(p2.notifications).singleElement().asString().contains("is damaged");
      assertThatThrownBy(() -> backup.page(Bytes.EMPTY, 1)).hasMessageContaining("is damaged");
      assertThatThrownBy(store::open).hasMessageContainingAll("No other node", "Restore a backup");
      assertThat(quarantine.names()).isEmpty();

      quarantine.enableIf(() -> true);
      var machine = new ReplicaStateMachine();
      var restarted = (ReplicaBinding) machine.attach(store, "g", PeerId.of("p1"));
      assertThatThrownBy(() -> restarted.requireStored(p1.fence))
          .hasMessageContaining("has lost data");
      assertThat(RocksFiles.hasTables(directory.resolve(quarantine.names().get(0)))).isTrue();
      assertThatThrownBy(() -> machine.reassignTo(GroupId.of(8))).hasMessageContaining("last copy");
    }
  }

  @Test
  @DisplayName(
      "an outvoted engine is kept with its pending erasure, across restarts, until it is released")
  void outvoted(@TempDir Path directory) {
    var quarantine = new Quarantine(directory.resolve("state"), () -> 0);
    quarantine.enableIf(() -> true);
    try (var real = storeWith(quarantine)) {
      store = real;
      new Run("p1").put("a", 1);
      new Run("p2").put("a", 1);
      store.erase("g", PeerId.of("p2"));
      var since = store.pendingErasure().orElseThrow().since();
      try (var view = store.pin("g", PeerId.of("p1"))) {
        store.markOutvoted(view, "it differs", Instant.now());
      }

      var pending = store.pendingErasure().orElseThrow();
      assertThat(pending.since()).isEqualTo(since);
      assertThat(pending.hasDroppedReplica()).as("which would be due within minutes").isFalse();
      var restarted = new Quarantine(directory.resolve("state"), () -> 0);
      assertThat(restarted.outvoted()).hasSize(1).isEqualTo(restarted.release("A test"));
      assertThat(restarted.outvoted()).isEmpty();
    }
  }

  @Test
  @DisplayName("the slower of two verdicts does not mark the engine that replaces the outvoted one")
  void outvotedTwice(@TempDir Path directory) throws Exception {
    var quarantine = new Quarantine(directory.resolve("state"), () -> 0);
    quarantine.enableIf(() -> true);
    try (var real = storeWith(quarantine)) {
      store = real;
      new Run("p1").put("a", 1);
      var view = closedView("p1");
      Runnable verdict = () -> store.markOutvoted(view, "it differs", DELETED);
      var slower = new FutureTask<Void>(verdict, null);
      var thread = new Thread(slower);

      synchronized (view.database()) {
        thread.start();
        awaitUntil(() -> thread.getState() == Thread.State.BLOCKED);
        verdict.run();
        store.open();
      }

      assertThatThrownBy(slower::get).hasCauseInstanceOf(StoreException.class);
      assertThat(quarantine.outvoted()).hasSize(1);
      assertThat(directory.resolve("state/OUTVOTED")).doesNotExist();
    }
  }

  @Test
  @DisplayName("a verdict leaves no mark in a directory that the store has closed")
  void outvotedAfterClosing(@TempDir Path directory) {
    PinnedView view;
    try (var real = storeWith(new Quarantine(directory.resolve("state"), () -> 0))) {
      store = real;
      new Run("p1").put("a", 1);
      view = closedView("p1");
    }

    assertThatThrownBy(() -> store.markOutvoted(view, "it differs", DELETED))
        .hasMessageContaining("is closed");

    assertThat(directory.resolve("state/OUTVOTED")).doesNotExist();
  }

  private static NodeStore storeWith(Quarantine quarantine) {
    return new NodeStore(
        () -> quarantine.open(path -> RocksEngine.open(path, 16 << 20)),
        Optional.of(quarantine),
        NodeStore.Environment.on(Runnable::run));
  }

  @Test
  @DisplayName(
      "a copy stays one across batches and restarts, until a comparison of that copy confirms it")
  void copyHasNoVote() {
    var source = new Run("p1").put("a", 1);
    copy(source, new Run("p2"));
    var compared = closedView("p2");
    copy(source.put("b", 1), new Run("p2"));
    compared.confirmCopy();
    var follower = new Run("p2").put("a", 1).put("b", 1).put("c", 1);
    follower.disk.flush();

    store = restart();
    new Run("p1");
    new Run("p2");
    assertThat(closedView("p1").isCopy()).isFalse();
    assertThat(closedView("p2").isCopy()).isTrue();
    closedView("p2").confirmCopy();
    assertThat(closedView("p2").isCopy()).isFalse();
  }

  @Test
  @DisplayName(
      "a replica whose record is missing is not taken for an interrupted copy, and keeps its data")
  void missingRecord() {
    new Run("p1").put("a", 1).disk.flush();
    var engine = files.open();
    var range = StoredReplica.listAll(engine).get("g/p1").range();
    engine.write(changes -> changes.delete(StoredReplica.CATALOG, StoredReplica.key("g/p1")));
    engine.flush();

    assertThatThrownBy(() -> restart().open()).hasMessageContaining("names no replica");
    assertThat(files.open().ranges()).contains(range);
  }

  private static void copy(Run source, Run target) {
    source.disk.flush();
    var cursor = Optional.<CopyCursor>empty();
    while (target.disk.storePart(source.disk.readPart(Bytes.EMPTY, cursor, 1000))
        instanceof DiskState.Copy.Partial partial) {
      cursor = Optional.of(partial.cursor());
    }
  }

  @Nested
  class PositionOfTheScrub {
    private static final ScrubPosition.Pass PASS = new ScrubPosition.Pass(5, List.of("files"));

    @TempDir Path directory;

    @BeforeEach
    void reopen() {
      store.close();
      store =
          new NodeStore(
              () -> RocksEngine.open(directory, 16 << 20), NodeStore.Environment.on(Runnable::run));
      store.open();
    }

    @AfterEach
    void close() {
      store.close();
    }

    private void saveAfter(String peer, String key) {
      closedView(peer).setSoundBefore(Bytes.wrap((key + "\0").getBytes(UTF_8)));
      store.scrubPosition().save(PASS);
    }

    private String positionAfterRestart(String peer) {
      reopen();
      new Run(peer);
      return new String(closedView(peer).soundBefore().toArray(), UTF_8);
    }

    @Test
    @DisplayName("after a restart, the scrub reads only the tables that it had left, and then all")
    void tables(@TempDir Path other) {
      try (var engine = RocksEngine.open(other, 16 << 20)) {
        for (var range : List.of(2, 3, 4)) {
          // Ingested, because RocksDB may rewrite a flushed table whenever a view closes.
          var table = engine.newTable(range);
          table.add(put -> put.accept(new byte[1], new byte[1]));
          table.ingest();
        }
        var position = new ScrubPosition(engine, Set.of());
        var twoReads = new ArrayBlockingQueue<Integer>(2); // The MANIFEST, and one table.
        assertThatThrownBy(() -> position.verifyFiles(twoReads::add)).hasMessage("Queue full");
        position.save(PASS);
      }

      try (var engine = RocksEngine.open(other, 16 << 20)) {
        var position = new ScrubPosition(engine, Set.of());
        assertThat(position.pass()).isEqualTo(PASS);
        for (var tables : List.of(2, 3)) {
          var reads = new ArrayList<Integer>();
          position.verifyFiles(reads::add);
          assertThat(reads).hasSize(1 + tables);
        }
      }
    }

    @Test
    @DisplayName("a pass counts the compressed files, and the uncompressed data of each replica")
    void size() {
      new Run("p1").put("a", 300_000).disk.flush();

      assertThat(store.scrubBytes(0)).isBetween(1_000L, 10_000L);
      assertThat(store.scrubBytes(3)).isBetween(900_000L, 910_000L);
    }

    @Test
    @DisplayName("an erasure moves the position back from a deleted key, which no save brings back")
    void erasure() throws IOException {
      var secret = "secret".getBytes(UTF_8);
      var encoded = Base64.getEncoder().encodeToString(secret);
      var run = new Run("p1").put("a", 1).put("b", 1).put("secret", 1).put("z", 1);
      saveAfter("p1", "secret");
      assertThat(directory.resolve("SCRUB")).content().contains(encoded);
      run.apply(Mutations.builder().delete(secret).build());

      store.beginErasure().rewrite((subject, condition) -> condition.getAsBoolean());

      assertThat(directory.resolve("SCRUB")).content().doesNotContain(encoded);
      store.scrubPosition().save(PASS);
      assertThat(directory.resolve("SCRUB")).content().doesNotContain(encoded);
      assertThat(positionAfterRestart("p1")).isBetween("a", "b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("a copy is compared from its first key, also in the range of an earlier replica")
    void refill(boolean reusesRange) {
      var source = new Run("p1").put("a", 1).put("b", 1).put("c", 1);
      copy(source, new Run("p2"));
      var range = closedView("p2").stored().range();
      saveAfter("p2", "c");
      if (reusesRange) {
        store.erase("g", PeerId.of("p2"));
        reopen();
        source = new Run("p1").put("a", 1).put("b", 1).put("c", 1);
      }

      var target = new Run("p2");
      copy(source.put("d", 1), target);
      target.disk.flush();

      assertThat(closedView("p2").stored().range() == range).isEqualTo(reusesRange);
      assertThat(closedView("p2").soundBefore()).isEqualTo(Bytes.EMPTY);
      assertThat(positionAfterRestart("p2")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"damaged", "unfinished", "unwritable"})
    @DisplayName("an unusable file of the position is replaced, and the scrub begins again")
    void unusable(String fault) throws IOException {
      new Run("p1").put("a", 1).put("b", 1).disk.flush();
      saveAfter("p1", "b");
      var file = directory.resolve("SCRUB");
      var unfinished = directory.resolve("SCRUB.new");
      switch (fault) {
        case "damaged" -> BitFlips.flipMiddle(file);
        case "unfinished" -> Files.move(file, unfinished);
        default -> {
          Files.createDirectory(unfinished);
          store.scrubPosition().save(PASS);
        }
      }

      assertThat(positionAfterRestart("p1")).isEmpty();
      assertThat(store.scrubPosition().pass()).isEqualTo(ScrubPosition.Pass.NONE);
      assertThat(unfinished).doesNotExist();
    }
  }

  private PinnedView closedView(String peer) {
    var view = store.pin("g", PeerId.of(peer));
    view.close();
    return view;
  }

  private void restartWithBacklog(long maxBytes, LongSupplier spareBytes) {
    writerThread.clear();
    store =
        new NodeStore(
            files::open,
            new NodeStore.Environment(
                writerThread::add, workload -> Runnable::run, 10_000, spareBytes, bytes -> {}));
    store.keepBacklog(maxBytes);
  }

  private List<Mutations> backlogAfter(long batch) {
    return store.backlog(new BatchPosition(GROUP.value(), batch, 0), Integer.MAX_VALUE).batches();
  }

  @Test
  @DisplayName(
      "the backlog survives a restart, until its batches are released or the archive is turned off")
  void backlog() {
    restartWithBacklog(1000, () -> 1000);
    new Run("p1").put("a", 400).put("b", 400).disk.flush();
    restartWithBacklog(1000, () -> 1000);
    assertThat(backlogAfter(0)).hasSize(2);

    store.release(List.of(new BatchPosition(GROUP.value() + 1, 9, 0)));
    assertThat(backlogAfter(0)).as("of a group that the archive has yet to reach").hasSize(2);

    store.release(List.of(new BatchPosition(GROUP.value(), 1, 0)));
    new Run("p1").put("a", 400).put("b", 400).put("c", 400).disk.flush();
    assertThat(backlogAfter(0)).isEmpty();
    assertThat(backlogAfter(1)).hasSize(2);

    store = restart();
    assertThat(backlogAfter(1)).isEmpty();
  }

  @Test
  @DisplayName("the smallest page of the backlog has a batch, because an empty one means a gap")
  void smallestBacklogPage() {
    restartWithBacklog(1000, () -> 1000);
    new Run("p1").put("a", 400).put("b", 400);

    assertThat(store.backlog(new BatchPosition(GROUP.value(), 0, 0), 0).batches()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"1000, 9000", "9000, 1000"})
  @DisplayName(
      "the backlog is dropped at its limit, and before it fills the disk; the writes go on")
  void backlogLimit(long maxBytes, long spareBytes) {
    restartWithBacklog(maxBytes, () -> spareBytes);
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
    store.beginErasure();
    store = restart();
    assertThat(store.pendingErasure()).contains(new PendingErasure(DELETED, DELETED, false));

    var erasure = store.beginErasure();
    var restarted = new Run("p1");
    restarted.fence = run.fence;
    restarted.deleteAt(DELETED.plusSeconds(2)).content();
    erasure.end();
    store = restart();
    assertThat(store.pendingErasure())
        .contains(new PendingErasure(DELETED.plusSeconds(2), DELETED.plusSeconds(2), false));

    store.beginErasure().end();
    store = restart();
    assertThat(store.pendingErasure()).isEmpty();
    store.erase("g", PeerId.of("p1"));
    assertThat(store.pendingErasure().orElseThrow().hasDroppedReplica()).isTrue();
  }

  @Test
  @DisplayName("an erasure waits until the archive has the earlier writes, and not for later ones")
  void erasureOfBacklog() {
    restartWithBacklog(1000, () -> 1000);
    var run = new Run("p1").put("a", 1).deleteAt(DELETED);
    var erasure = store.beginErasure();
    run.deleteAt(DELETED).content();
    var answers = new ArrayList<Boolean>();

    erasure.rewrite(
        (subject, isArchived) -> {
          for (var batch = 1; batch <= 2 && subject.contains("archive"); batch++) {
            store.release(List.of(new BatchPosition(GROUP.value(), batch, 0)));
            answers.add(isArchived.getAsBoolean());
          }
        });

    assertThat(answers).containsExactly(false, true);
  }

  @Test
  @DisplayName("the deletions that a restore replays are still to be erased")
  void erasureAfterRestore(@TempDir Path directory) {
    try (var restored = new NewStore(directory)) {
      restored.addReplica("g", 0, PeerId.of("p1"), GROUP);
      restored.write("g", Mutations.builder().delete(new byte[1]).build());
      restored.flush();
    }
    try (var real =
        new NodeStore(
            () -> RocksEngine.open(directory.resolve("state"), 16 << 20),
            NodeStore.Environment.on(Runnable::run))) {
      assertThat(real.pendingErasure()).isPresent();
    }
  }
}
