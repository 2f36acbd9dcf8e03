package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests a standby node that loads while the archive keeps growing. */
@FullTier
class SlowStandbyTest extends StandbyFixture {
  private static final int MAX_STEPS = 40;

  private Node begin() {
    var node = new Node("n1", "a", 1);
    nodes.add(node);
    node.start();
    node.step();
    return node;
  }

  /** Archives two segments for each step of the node. */
  private void outrun(Node node, BooleanSupplier isDone) {
    for (var steps = 0; !isDone.getAsBoolean(); steps++) {
      assertThat(steps).as("steps until %s", standby()).isLessThan(MAX_STEPS);
      addSegment();
      addSegment();
      node.step();
    }
  }

  private void addSegment() {
    write();
    cluster.step(ModelCluster.SETTINGS.interval());
  }

  private boolean isFollowing() {
    return states().equals(List.of("following"));
  }

  private String storeMachines() {
    var files = ModelBackup.ofMachines(cluster.now(), List.of("locks"), List.of());
    new MachineSetUploader(cluster.archive).store(catalog(), files, size -> {});
    return store.named("locks.snapshot").getLast().replace("locks.snapshot", "");
  }

  @Test
  @DisplayName("a node that is slower than the archive follows, shows its lag, and loses no write")
  void slowerThanArchive() {
    var node = begin();

    outrun(node, this::isFollowing);

    assertThat(standby().problems(Optional.empty())).isEmpty();
    assertThat(standby().problems(Optional.of(Duration.ofSeconds(1))))
        .singleElement()
        .asString()
        .contains("s behind");
    stopCluster();
    promote(/* isForced= */ false);
    work();
    node.assertHas(content());
  }

  @Test
  @DisplayName("a node that gains on the archive is loading until it has nearly caught up")
  void fasterThanArchive() {
    for (var i = 0; i < 8; i++) {
      addSegment();
    }
    var node = begin();

    for (var steps = 0; !isFollowing(); steps++) {
      assertThat(steps).isLessThan(MAX_STEPS);
      if (steps % 4 == 0) {
        addSegment();
      }
      node.step();
    }

    assertThat(standby().problems(Optional.of(Duration.ofSeconds(2)))).isEmpty();
  }

  @Test
  @DisplayName("snapshots that can't be copied are reported, and do not hold up the segments")
  void unreadableSnapshots() {
    store.hook =
        () -> {
          if (isIn("keepSnapshotsWhileBehind")) {
            throw store.failure("", new IOException("access denied"));
          }
        };
    storeMachines();
    var node = begin();
    outrun(node, () -> states().equals(List.of("stalled")));

    cluster.step(Duration.ofSeconds(1));
    node.step();
    node.step();
    assertThat(states()).containsExactly("following");
    assertThat(standby().toString()).contains("has no snapshots");

    node.work();
    assertThat(standby().problems(Optional.empty())).isEmpty();
    stopCluster();
    promote(/* isForced= */ true);
    work();
    node.assertHas(content());
  }

  @Test
  @DisplayName("a node that stays behind keeps the snapshots that belong to its own events")
  void snapshotsOfItsCut() {
    var node = begin();
    outrun(node, this::isFollowing);
    var passed = storeMachines();
    var passedAt = cluster.now();
    outrun(node, () -> standby().nodes().getFirst().asOf().orElseThrow().isAfter(passedAt));
    storeMachines();

    cluster.step(MINUTE);
    node.step();
    loseArchive();

    var snapshots = tryToPromote(/* isForced= */ true).state().snapshots();
    assertThat(snapshots.machines().get("locks").folder()).isEqualTo(passed);
  }
}
