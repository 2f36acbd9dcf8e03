package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.recovery.archive.DurableWriteGate.Mark;
import io.pekkoraft.internal.recovery.archive.DurableWriteGate.State;
import io.pekkoraft.internal.recovery.backup.NodeFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a cluster and its promoted standby never both accept writes once a final segment has
 * been declared. The final segment is the archive segment up to which the archive contains every
 * acknowledged write of a cluster that was closed for writes.
 */
@FullTier
class DurableWriteGateTest {
  private static final PeerId CLOSED = PeerId.of("s1");
  private static final PeerId ABSENT = PeerId.of("s3");

  private final MemoryStore store = new MemoryStore();
  private final ArchivedStops stops = new ArchivedStops(new Archive(store));
  private final ClosingNode node = new ClosingNode(store);

  private FinalSegment close() {
    var stop = stops.begin(List.of(CLOSED)).orElseThrow();
    node.durableGate.closeFor(stop);
    var end = new FinalSegment(stop.number(), 42, "segment-42", Optional.empty());
    stops.declare(end);
    return end;
  }

  private void cutOffArchive() {
    store.hook =
        () -> {
          throw new BackupException(BackupException.Reason.FAILED, "The bucket does not answer.");
        };
  }

  private void connectArchive() {
    store.hook = () -> {};
  }

  @Test
  @DisplayName("a node that was never closed accepts writes without its archive")
  void open() {
    cutOffArchive();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).isTrue();
    assertThat(node.gate.maySendTo(ABSENT)).isTrue();
  }

  @Test
  @DisplayName("a closed node opens only when it has read that the final segment is void")
  void resumes() {
    var end = close();
    assertThat(node.isOpenAfterCheck()).as("before its restart").isFalse();
    assertThat(stops.finalSegment()).contains(end);

    stops.resume(end.stop());
    cutOffArchive();
    node.restart(store);
    assertThat(node.isOpen()).isFalse();
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.gate.refusal().orElseThrow())
        .contains("does not answer", "final-segment = off");

    connectArchive();
    assertThat(node.isOpenAfterCheck()).isTrue();
    assertThat(stops.finalSegment()).isEmpty();
    assertThat(stops.promote(end, "standby")).isFalse();
    assertThat(stops.promotion()).isEmpty();

    cutOffArchive();
    node.restart(store);
    assertThat(node.isOpen()).as("after a further restart").isTrue();
  }

  @Test
  @DisplayName("a missing mount, another location, or none, does not open a closed node")
  void otherLocation() {
    var end = close();
    var other = new MemoryStore();
    node.restart(other);
    assertThat(node.isOpenAfterCheck()).isFalse();

    var otherStops = new ArchivedStops(new Archive(other));
    otherStops.resume(otherStops.begin(List.of(CLOSED)).orElseThrow().number());
    assertThat(node.isOpenAfterCheck()).as("with a stop of the same number").isFalse();

    node.restart(Optional.empty(), true);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(stops.finalSegment()).contains(end);
  }

  @Test
  @DisplayName("a node that an operator has closed stays closed and ready, also after a restart")
  void held() {
    var end = close();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.durableGate.problems()).isEmpty();
    assertThat(List.of(CLOSED, ABSENT)).filteredOn(node.gate::maySendTo).containsExactly(CLOSED);

    stops.resume(end.stop());
    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("a node that has missed a later stop opens when that one has ended")
  void missedStop() {
    var first = close();
    var second = stops.begin(List.of()).orElseThrow();
    assertThat(stops.promote(first, "standby")).as("the earlier final segment counts").isFalse();
    assertThat(node.isOpenAfterCheck()).isFalse();

    stops.resume(second.number());
    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("the delayed request of an earlier stop does not replace a later one")
  void delayedStop() {
    var earlier = stops.begin(List.of(CLOSED)).orElseThrow();
    stops.resume(earlier.number());
    close();
    assertThatThrownBy(() -> node.durableGate.closeFor(earlier))
        .hasMessageContaining("Another node");
    assertThat(node.isOpenAfterCheck()).isFalse();
  }

  @Test
  @DisplayName("after a promotion, a start neither opens the node nor voids the final segment")
  void promoted() {
    var end = close();
    assertThat(stops.promote(end, "standby")).isTrue();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.durableGate.problems().get(0).description()).contains("was promoted");
    assertThat(stops.promote(end, "standby")).as("repeated").isTrue();
  }

  @Test
  @DisplayName(
      "a forced promotion closes a running node until it is revoked, not until it vanishes")
  void forced() {
    stops.promoteByForce("standby");
    assertThat(node.isOpenAfterCheck()).isFalse();

    var mounted = store.objects;
    store.objects = new TreeMap<>();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.durableGate.problems().get(0).description())
        .contains("is not the archive that this node used");

    store.objects = mounted;
    stops.revokePromotion();
    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("a promotion does not close the new cluster, if that is given the former's location")
  void successor() {
    stops.promoteByForce("standby");

    node.hasUsedArchive = false;

    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName(
      "the setting opens a node whose archive is unreachable, and voids the final segment as soon"
          + " as it can")
  void overridden() {
    close();
    cutOffArchive();
    node.restart(Optional.of(store), false);
    assertThat(node.isOpenAfterCheck()).isTrue();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).as("with the setting on again").isTrue();

    connectArchive();
    assertThat(node.isOpenAfterCheck()).isTrue();
    assertThat(stops.finalSegment()).isEmpty();
  }

  @Test
  @DisplayName("the setting does not open a node whose archive shows that a standby was promoted")
  void overriddenAfterPromotion() {
    var end = close();
    assertThat(node.gate.readRefusal()).isEmpty();
    stops.promote(end, "standby");

    node.restart(Optional.of(store), false);
    assertThat(node.isOpen()).as("before it has read the archive").isFalse();
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.gate.readRefusal()).isPresent();
    cutOffArchive();
    assertThat(node.isOpenAfterCheck()).as("in a later outage of the archive").isFalse();
    connectArchive();
    assertThat(stops.finalSegment()).contains(end);

    node.restart(Optional.of(new MemoryStore()), false);
    assertThat(node.isOpenAfterCheck()).as("as a copy with its own location").isTrue();
  }

  @Test
  @DisplayName("a promotion closes a node on which the setting was left off")
  void settingLeftOff() {
    close();
    node.restart(Optional.of(store), false);
    assertThat(node.isOpenAfterCheck()).isTrue();

    stops.promoteByForce("standby");

    assertThat(node.isOpenAfterCheck()).isFalse();
  }

  @Test
  @DisplayName("the setting opens a node without an archive")
  void overriddenWithoutArchive() {
    close();

    node.restart(Optional.empty(), false);

    assertThat(node.isOpen()).isTrue();
  }

  @Test
  @DisplayName("a node whose promotion is revoked stays closed until its stop has ended too")
  void revokedWhileClosed() {
    var end = close();
    stops.promote(end, "standby");
    node.isOpenAfterCheck();
    assertThat(node.durableGate.state()).isEqualTo(State.CLOSED_AND_PROMOTED);

    stops.revokePromotion();
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.durableGate.state()).isEqualTo(State.CLOSED);

    stops.resume(end.stop());
    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("a node that could not write its mark is closed, and writes the mark later")
  void fullDisk() {
    stops.promoteByForce("standby");
    node.isDiskFull = true;
    assertThat(node.isOpenAfterCheck()).isFalse();

    node.isDiskFull = false;
    node.isOpenAfterCheck();
    node.restart(store);

    assertThat(node.isOpen()).isFalse();
  }

  /** Checks the archive from a machine that caches absent names, like an NFS client. */
  private boolean isOpenOnNfs() {
    return store.on("node", node::isOpenAfterCheck);
  }

  private void onNodeWithNfs(Runnable command) {
    store.on(
        "node",
        () -> {
          command.run();
          return true;
        });
  }

  @Test
  @DisplayName("`ctl open` fails after a promotion, although the node does not see `promoted` yet")
  void openMissesPromotion() {
    var end = close();
    assertThat(isOpenOnNfs()).isFalse();
    assertThat(stops.promote(end, "standby")).isTrue();

    onNodeWithNfs(() -> stops.resume(end.stop()));

    assertThat(isOpenOnNfs()).isFalse();
    assertThat(node.gate.refusal().orElseThrow()).contains("a standby was promoted");
    node.restart(Optional.of(store), false);
    assertThat(isOpenOnNfs()).as("with final-segment = off").isFalse();
  }

  @Test
  @DisplayName("`ctl open --force` revokes a promotion that the node does not see yet")
  void forcedOpenMissesPromotion() {
    var end = close();
    assertThat(isOpenOnNfs()).isFalse();
    assertThat(stops.promote(end, "standby")).isTrue();

    onNodeWithNfs(() -> stops.resume(end.stop()));
    onNodeWithNfs(stops::abandonPromotions);

    assertThat(isOpenOnNfs()).isTrue();
    assertThat(stops.promotion()).isEmpty();
  }

  @Test
  @DisplayName("a promotion fails after `ctl open`, although it does not see that yet")
  void promotionMissesOpen() {
    assertStalePromotionFails(/* isClosedTwice= */ false);
  }

  @Test
  @DisplayName("a promotion fails after a later stop and `ctl open`, although it sees neither yet")
  void promotionMissesLaterStop() {
    assertStalePromotionFails(/* isClosedTwice= */ true);
  }

  private void assertStalePromotionFails(boolean isClosedTwice) {
    var end = close();
    assertThat(store.on("standby", stops::finalSegment)).contains(end);
    stops.resume((isClosedTwice ? close() : end).stop());
    assertThat(node.isOpenAfterCheck()).isTrue();

    assertThat(store.on("standby", () -> stops.promote(end, "standby"))).isFalse();

    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("a promotion fails after a node of 0.4.0 has reopened, which creates no outcome")
  void reopenedBy040() {
    var overlaps = true;
    for (var access = 1; overlaps; access++) {
      var world = new DurableWriteGateTest();
      var end = world.close();
      var isPromoted = new AtomicBoolean();
      var hasOpened = new AtomicBoolean();
      Runnable open =
          () -> {
            world.store.put("stops/1.resumed", new byte[0]);
            hasOpened.set(world.stops.promotion().isEmpty());
          };

      overlaps =
          world.interleave(access, () -> isPromoted.set(world.stops.promote(end, "standby")), open);

      assertThat(hasOpened.get() && isPromoted.get()).as("both, at access %d", access).isFalse();
    }
  }

  @Test
  @DisplayName("a mark is written even if the server first answers with a conflict")
  void conflictingMark() {
    var end = close();
    var writes = new AtomicInteger();
    store.conflicts = () -> writes.incrementAndGet() % 2 == 1;

    stops.resume(end.stop());

    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  /** Installs the files that version 0.3.0 has written when all nodes shut down. */
  private FinalSegment closeAtShutdownOf030() throws Exception {
    var files = Path.of("journal/src/test/resources/closed-by-0.3.0");
    for (var name : List.of("standby/announced", "stops/1", "stops/1.final")) {
      store.create(name, Files.readAllBytes(files.resolve("archive").resolve(name)));
    }
    node.disk = DurableWriteGate.read(NodeFile.in(files.toString(), "closed-mark", Mark.class));
    node.restart(store);
    return new FinalSegment(1, 42, "segment-42", Optional.of("machines/set/"));
  }

  @Test
  @DisplayName("a node that 0.3.0 has closed at a shutdown stays closed until `ctl open`")
  void opensAfter030() throws Exception {
    var end = closeAtShutdownOf030();
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.gate.refusal().orElseThrow()).endsWith("`pekko-raft ctl open`.");
    assertThat(node.durableGate.problems()).isEmpty();
    assertThat(List.of(CLOSED, ABSENT)).filteredOn(node.gate::maySendTo).containsExactly(CLOSED);
    assertThat(stops.finalSegment()).contains(end);

    stops.resume(stops.newest());

    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("the final segment of a shutdown of 0.3.0 still allows a promotion after a start")
  void promotesAfter030() throws Exception {
    var end = closeAtShutdownOf030();
    node.isOpenAfterCheck();

    assertThat(stops.promote(end, "standby")).isTrue();

    assertThat(node.isOpenAfterCheck()).isFalse();
  }

  /** Returns false if {@code outer} makes too few requests for {@code inner} to run. */
  private boolean interleave(int access, Runnable outer, Runnable inner) {
    var accesses = new AtomicInteger();
    store.hook =
        () -> {
          if (accesses.incrementAndGet() == access) {
            inner.run();
          }
        };
    outer.run();
    connectArchive();
    return accesses.get() >= access;
  }

  @Test
  @DisplayName("a node stays closed if a promotion and then `ctl open` happen during its check")
  void promotedDuringCheck() {
    var overlaps = true;
    for (var access = 1; overlaps; access++) {
      var world = new DurableWriteGateTest();
      var end = world.close();
      Runnable promoteAndOpen =
          () -> {
            assertThat(world.stops.promote(end, "standby")).isTrue();
            world.stops.resume(end.stop());
          };

      overlaps = world.interleave(access, world.node::isOpenAfterCheck, promoteAndOpen);

      assertThat(world.node.isOpen()).as("at access %d", access).isFalse();
    }
  }

  @Test
  @DisplayName("whenever `ctl open` and a promotion overlap, exactly one of them succeeds")
  void race() {
    for (var isOpenOuter : List.of(true, false)) {
      var overlaps = true;
      for (var access = 1; overlaps; access++) {
        var world = new DurableWriteGateTest();
        var end = world.close();
        world.node.restart(world.store);
        var isPromoted = new AtomicBoolean();
        var hasOpened = new AtomicBoolean();
        Runnable open =
            () -> {
              world.stops.resume(end.stop());
              hasOpened.set(world.node.isOpenAfterCheck());
            };
        Runnable promote = () -> isPromoted.set(world.stops.promote(end, "standby"));
        overlaps =
            isOpenOuter
                ? world.interleave(access, open, promote)
                : world.interleave(access, promote, open);

        assertThat(hasOpened.get() && isPromoted.get()).as("both, at access %d", access).isFalse();
        assertThat(world.node.isOpenAfterCheck())
            .as("opens in the end, at access %d", access)
            .isEqualTo(!isPromoted.get());
      }
    }
  }

  @Test
  @DisplayName("a node stays closed if one of two overlapping promote commands has succeeded")
  void twoCommandsAndOpen() {
    for (var seed = 0; seed < 300; seed++) {
      var world = new DurableWriteGateTest();
      var end = world.close();
      var successes = new AtomicInteger();
      Runnable promote = () -> successes.addAndGet(world.stops.promote(end, "standby") ? 1 : 0);

      world.runTwiceInTurns(
          new SplittableRandom(seed), promote, () -> world.stops.resume(end.stop()));

      if (successes.get() > 0) {
        assertThat(world.node.isOpenAfterCheck()).as("opens, with seed %d", seed).isFalse();
      }
    }
  }

  /**
   * Runs {@code task} on two threads, of which only one proceeds at a time. The threads switch at
   * random requests to the archive. The thread that finishes first also runs {@code afterFirst}.
   */
  private void runTwiceInTurns(SplittableRandom random, Runnable task, Runnable afterFirst) {
    var turns = List.of(new Semaphore(1), new Semaphore(0));
    var current = new AtomicInteger();
    var hasOneFinished = new AtomicBoolean();
    store.hook =
        () -> {
          if (!hasOneFinished.get() && random.nextInt(12) == 0) {
            var own = current.getAndUpdate(it -> 1 - it);
            turns.get(1 - own).release();
            turns.get(own).acquireUninterruptibly();
          }
        };
    IntConsumer runAs =
        own -> {
          turns.get(own).acquireUninterruptibly();
          try {
            task.run();
          } finally {
            if (!hasOneFinished.getAndSet(true)) {
              afterFirst.run();
            }
            turns.get(1 - own).release();
          }
        };
    var second = CompletableFuture.runAsync(() -> runAs.accept(1), it -> new Thread(it).start());
    runAs.accept(0);
    second.join();
  }
}
