package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.store.TestEvents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which problems of the archive make the nodes reject writes. */
class ForeignArchiveGuardTest extends ArchiveFixture {
  ForeignArchiveGuardTest() {
    super(3);
  }

  @BeforeEach
  void beginArchive() {
    writeAndArchive();
  }

  private static void assertRejectsWrites(ModelCluster rejecting, String reason) {
    assertThat(rejecting.members)
        .allSatisfy(it -> assertThat(it.writeRefusal.orElse("")).contains("no backup", reason));
  }

  private void assertAcceptsWritesDespite(String problem) {
    cluster.work();
    assertThat(status().problem().orElse("")).contains(problem);
    assertThat(cluster.members).allMatch(it -> it.writeRefusal.isEmpty());
  }

  private void cutOffArchive() {
    store.hook =
        () -> {
          throw store.failure("", new IOException("away"));
        };
  }

  @Test
  @DisplayName("a new cluster rejects writes, and an outage of the archive does not end that")
  void newCluster() {
    var other = new ModelCluster(200, store, 3);
    other.work();
    assertRejectsWrites(other, "belongs to another cluster");

    cutOffArchive();
    other.work();
    assertRejectsWrites(other, "belongs to another cluster");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/data", "/staging"})
  @DisplayName("a copy of the disks rejects writes beside its original")
  void copy(String path) {
    var copy = cluster.copyAt(path);
    for (var round = 0; round < 6; round++) {
      cluster.step(Duration.ofMillis(500));
      copy.step(Duration.ofMillis(500));
    }

    assertRejectsWrites(copy, "If this cluster is a copy");
    assertThat(cluster.members).allMatch(it -> it.writeRefusal.isEmpty());
  }

  @Test
  @DisplayName("a cluster that was recovered after a restart rejects writes")
  void recovered() {
    cluster.restartAfter(Duration.ZERO);
    cluster.recover();
    cluster.work();

    assertRejectsWrites(cluster, "before a restore or a recovery");
  }

  @Test
  @DisplayName("a cluster whose disks have moved accepts writes after its claim")
  void claim() {
    cluster.members.forEach(it -> it.path = "/new");
    cluster.restartAfter(Duration.ZERO);
    cluster.work();
    assertRejectsWrites(cluster, "claim-archive");

    cluster.archiver().archiver.overrideOwnershipCheck();
    cluster.catchUp();
    assertThat(cluster.members).allMatch(it -> it.writeRefusal.isEmpty());
  }

  @Test
  @DisplayName("a cluster that starts without its storage accepts writes")
  void outage() {
    cluster.restartAfter(Duration.ZERO);
    store.objects = new TreeMap<>();
    assertAcceptsWritesDespite("has vanished");

    cutOffArchive();
    assertAcceptsWritesDespite("away");
  }

  @Test
  @DisplayName("a running cluster accepts writes after a copy has taken its archive")
  void runningOriginal() {
    var copy = cluster.copyAt("/data");
    copy.run(TestEvents.append("Test|1", 1, 9));
    copy.catchUp();
    write();
    assertAcceptsWritesDespite("a copy of its disks has run");

    for (var member : cluster.members) {
      member.restart();
      assertAcceptsWritesDespite("a copy of its disks has run");
    }
  }

  @Test
  @DisplayName("a node that found an unknown archive accepts writes once another node has used one")
  void unconfirmed() {
    var changes = new ArrayList<Optional<String>>();
    var guard = new ForeignArchiveGuard(ForeignArchiveGuard.UNCONFIRMED, changes::add);

    guard.onReports(List.of(reportBeforeFirstRound(Optional.empty())));
    assertThat(changes).isEmpty();

    guard.onReports(List.of(reportBeforeFirstRound(Optional.of(catalog().segmentId()))));
    assertThat(changes).containsExactly(Optional.empty());
  }

  private ArchiveReport reportBeforeFirstRound(Optional<SegmentId> seen) {
    var own = cluster.members.getFirst().archiver.report().orElseThrow();
    return new ArchiveReport(
        own.location(),
        seen,
        own.identityMatch(),
        Optional.empty(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.of(false));
  }
}
