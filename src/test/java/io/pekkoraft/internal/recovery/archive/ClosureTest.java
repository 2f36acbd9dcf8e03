package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** A cluster and its promoted standby never both accept writes after a final segment. */
class ClosureTest {
  private static final PeerId CLOSED = PeerId.of("s1");
  private static final PeerId ABSENT = PeerId.of("s3");

  private final MemoryStore store = new MemoryStore();
  private final ArchivedStops stops = new ArchivedStops(new Archive(store));
  private final ClosingNode node = new ClosingNode(store);

  private FinalSegment close(boolean isHeld) {
    var stop = stops.begin(isHeld, List.of(CLOSED)).orElseThrow();
    node.closure.closeFor(stop);
    var end = new FinalSegment(stop.number(), 42, "segment-42", Optional.empty(), isHeld);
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
  @DisplayName("after a shutdown, a node opens only when it has voided the final segment")
  void resumes() {
    var end = close(false);
    assertThat(node.isOpenAfterCheck()).as("before its restart").isFalse();
    assertThat(stops.finalSegment()).contains(end);

    cutOffArchive();
    node.restart(store);
    assertThat(node.isOpen()).isFalse();
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.closure.problems().get(0).description())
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
    var end = close(false);
    var other = new MemoryStore();
    node.restart(other);
    assertThat(node.isOpenAfterCheck()).isFalse();

    new ArchivedStops(new Archive(other)).begin(false, List.of(CLOSED));
    assertThat(node.isOpenAfterCheck()).as("with a stop of the same number").isFalse();

    node.restart(Optional.empty(), true);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(stops.finalSegment()).contains(end);
  }

  @Test
  @DisplayName("a node that an operator has closed stays closed and ready, also after a restart")
  void held() {
    var end = close(true);
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.closure.problems()).isEmpty();
    assertThat(List.of(CLOSED, ABSENT)).filteredOn(node.gate::maySendTo).containsExactly(CLOSED);

    stops.resume(end.stop());
    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("a node that has missed a later stop opens when that one has ended")
  void missedStop() {
    var first = close(true);
    var second = stops.begin(true, List.of()).orElseThrow();
    assertThat(stops.promote(first, "standby")).as("the earlier final segment counts").isFalse();
    assertThat(node.isOpenAfterCheck()).isFalse();

    stops.resume(second.number());
    assertThat(node.isOpenAfterCheck()).isTrue();
  }

  @Test
  @DisplayName("the delayed request of an earlier stop does not replace a later one")
  void delayedStop() {
    var earlier = stops.begin(true, List.of(CLOSED)).orElseThrow();
    stops.resume(earlier.number());
    close(true);
    assertThatThrownBy(() -> node.closure.closeFor(earlier)).hasMessageContaining("Another node");
    assertThat(node.isOpenAfterCheck()).isFalse();
  }

  @Test
  @DisplayName("after a promotion, a start neither opens the node nor voids the final segment")
  void promoted() {
    var end = close(false);
    assertThat(stops.promote(end, "standby")).isTrue();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).isFalse();
    assertThat(node.closure.problems().get(0).description()).contains("was promoted");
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
    assertThat(node.closure.problems().get(0).description()).contains("is not the one");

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
  @DisplayName("the setting opens a node at once, which voids the final segment as soon as it can")
  void overridden() {
    close(true);
    cutOffArchive();
    node.restart(Optional.of(store), false);
    assertThat(node.isOpenAfterCheck()).isTrue();
    node.restart(store);
    assertThat(node.isOpenAfterCheck()).as("with the setting on again").isTrue();

    connectArchive();
    assertThat(node.isOpenAfterCheck()).isTrue();
    assertThat(stops.finalSegment()).isEmpty();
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
  @DisplayName("whenever a start and a promotion overlap, exactly one of them succeeds")
  void race() {
    for (var isStartOuter : List.of(true, false)) {
      var overlaps = true;
      for (var access = 1; overlaps; access++) {
        var world = new ClosureTest();
        var end = world.close(false);
        world.node.restart(world.store);
        var isPromoted = new AtomicBoolean();
        var hasOpened = new AtomicBoolean();
        Runnable start = () -> hasOpened.set(world.node.isOpenAfterCheck());
        Runnable promote = () -> isPromoted.set(world.stops.promote(end, "standby"));
        overlaps =
            isStartOuter
                ? world.interleave(access, start, promote)
                : world.interleave(access, promote, start);

        assertThat(hasOpened.get() && isPromoted.get()).as("both, at access %d", access).isFalse();
        assertThat(world.node.isOpenAfterCheck())
            .as("opens in the end, at access %d", access)
            .isEqualTo(!isPromoted.get());
      }
    }
  }
}
