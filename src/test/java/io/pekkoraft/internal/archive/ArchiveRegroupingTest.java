package io.pekkoraft.internal.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The archive follows the store from one layout to the next. */
class ArchiveRegroupingTest extends ArchiveFixture {
  ArchiveRegroupingTest() {
    super(3);
  }

  private List<Mutations> content() {
    return cluster.data().stream().map(ModelCluster::content).toList();
  }

  private List<Mutations> contentAt(RestorePoint point) {
    return cluster.restore(point).stream().map(ModelCluster::content).toList();
  }

  private void assertRestoresAll() {
    cluster.catchUp();
    assertThat(cluster.grouping().change()).isEmpty();
    assertThat(eventsAt(RestorePoint.newest())).isEqualTo(events);
    assertThat(contentAt(RestorePoint.newest())).isEqualTo(content());
    assertThat(status().lastDrill().orElseThrow().failure()).isEmpty();
  }

  private void assertHasNoGap() {
    assertRestoresAll();
    assertThat(verify()).hasSize(1);
    assertThat(status().warnings()).isEmpty();
  }

  private void assertRefused(ModelCluster refused, String problem) {
    assertThat(refused.work().problem().orElse("")).contains(problem);
  }

  /** Returns an instant between the write and the next. */
  private Instant writeAndWait() {
    write();
    cluster.pass(Duration.ofSeconds(2));
    var time = cluster.now();
    cluster.pass(Duration.ofSeconds(2));
    return time;
  }

  @Test
  @DisplayName(
      "one base restores each instant across several regroupings, with the groups and keys of"
          + " that instant")
  void acrossRegroupings() {
    var expected = new LinkedHashMap<Instant, List<Mutations>>();
    for (var count : List.of(4, 1, 3, 3)) {
      for (var number = 0; number < 6; number++) {
        var id = "B" + expected.size() + "|" + number * 7919;
        cluster.run(ModelCluster.append(id, 1, 2));
        cluster.run(new SaveState("S" + id, TestEvents.state(1, 1, 70_000)));
        if (number % 2 == 0) {
          cluster.catchUp();
          cluster.run(new DeleteEntity(id, 2));
        }
      }
      expected.put(writeAndArchive(), content());
      cluster.catchUp();
      cluster.regroup(count);
      expected.put(cluster.catchUp(), content()); // The new groups have had no write.
      cluster.catchUp();
    }

    assertThat(catalog().inventory().bases()).hasSize(1);
    assertThat(verify()).hasSize(1);
    expected.forEach(
        (time, content) -> assertThat(contentAt(RestorePoint.at(time))).isEqualTo(content));
  }

  @Test
  @DisplayName("an entity is read at any instant, from a base with other groups")
  void entity() {
    var times = new ArrayList<Instant>();
    for (var count : List.of(5, 1, 2)) {
      times.add(writeAndArchive());
      cluster.regroup(count);
    }
    times.add(writeAndArchive());

    assertThat(times)
        .map(it -> cluster.archive.planner().to(RestorePoint.at(it)))
        .map(it -> it.entity(ID, 1 << 20, progress -> {}).events(1, 9).events().size())
        .containsExactly(1, 2, 3, 4);
  }

  @Test
  @DisplayName("a restore across regroupings resumes after any step")
  void resumes() {
    writeAndArchive();
    cluster.regroup(2);
    writeAndArchive();
    cluster.regroup(4);
    writeAndArchive();

    var restored = ModelCluster.restoreBase(cluster.archive.planner().to(RestorePoint.newest()));
    var resumeToken = cluster.archive.planner().to(RestorePoint.newest()).resumeToken();
    for (var hasMore = true; hasMore; ) {
      var rollForward = cluster.archive.planner().to(RestorePoint.newest());
      rollForward.resume(resumeToken, size -> {});
      hasMore =
          rollForward.applyNext((group, changes) -> restored.get(group).write(changes), size -> {});
      resumeToken = rollForward.resumeToken();
    }

    assertThat(restored).map(ModelCluster::content).isEqualTo(content());
  }

  @Test
  @DisplayName(
      "while the archive is away, the old groups stay and the status says why; then each instant"
          + " around the switch is restored")
  void away() {
    writeAndArchive();
    var share = store.objects;
    store.objects = new TreeMap<>();
    var before = writeAndWait();
    cluster.regroup(2);
    cluster.members.forEach(cluster::finishIfReleasedBy); // They have yet to miss the archive.
    var between = cluster.now();
    cluster.pass(Duration.ofSeconds(2));
    var after = writeAndWait();
    write();
    cluster.work();

    assertThat(cluster.grouping().change()).isPresent();
    assertThat(cluster.members)
        .allMatch(it -> it.status().problem().orElse("").contains("the regrouping can't end"));

    store.objects = share;
    assertHasNoGap();
    assertThat(List.of(before, between, after)).map(this::eventsAt).containsExactly(2, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "an archive that stays away holds the old groups for a limited time, and then reports a gap")
  void awayForLong(boolean restarts) {
    var limit = ModelCluster.SETTINGS.maxRegroupingDelay();
    var before = writeAndArchive();
    var share = store.objects;
    store.objects = new TreeMap<>();
    var inOldGroups = writeAndWait();
    cluster.runFor(limit); // The time before the switch does not count.
    cluster.regroup(2);
    var inNewGroups = writeAndWait();
    cluster.runFor(limit);
    assertThat(cluster.grouping().change()).isPresent();
    cluster.runFor(Duration.ofMinutes(2));
    assertThat(cluster.grouping().change()).isEmpty();

    if (restarts) {
      cluster.restartAfter(Duration.ZERO);
    }
    store.objects = share;
    assertRestoresAll();
    assertThat(status().warnings()).singleElement().asString().contains("has a gap after");
    assertThat(eventsAt(before)).isOne();
    for (var lost : List.of(inOldGroups, inNewGroups)) {
      assertThatThrownBy(() -> eventsAt(lost)).hasMessageContaining("has a gap");
    }
  }

  @Test
  @DisplayName("an archive that is catching up holds the old groups beyond that time")
  void catchingUp() {
    writeAndArchive();
    write();
    cluster.regroup(2);
    cluster.finishIfReleasedBy(cluster.archiver());
    cluster.pass(ModelCluster.SETTINGS.maxRegroupingDelay().multipliedBy(2));
    cluster.archiver().archiver.round();
    cluster.finishIfReleasedBy(cluster.archiver());

    assertHasNoGap();
  }

  @Test
  @DisplayName("no instant after the switch is offered before the new groups' writes are archived")
  void timeWaitsForNewGroups() {
    writeAndArchive();
    cluster.regroup(2);
    writeAndWait();

    for (var round = 0; round < 6; round++) {
      cluster.archiver().archiver.round();
      status().newest().ifPresent(it -> assertThat(eventsAt(it)).isEqualTo(isRecent(it) ? 2 : 1));
    }
    assertHasNoGap();
  }

  private boolean isRecent(Instant time) {
    return time.isAfter(cluster.now().minusSeconds(3));
  }

  @Test
  @DisplayName(
      "the regrouping segment has all batches that open the new groups, also if they are larger"
          + " than a segment")
  void largeOpenings() {
    for (var writer = 0; writer < 60; writer++) { // Each leaves a gap in the offsets.
      cluster.members.get(0).lead(Slices.groupOf(ID, ModelCluster.GROUPS), 0);
      write();
    }
    cluster.catchUp();
    cluster.regroup(16);
    while (!catalog().groups().equals(cluster.grouping().layout())) {
      cluster.archiver().archiver.round();
    }

    assertThat(contentAt(RestorePoint.newest())).isEqualTo(content());
  }

  @Test
  @DisplayName("an archiver with an outdated table does not take sealed groups for an idle store")
  void outdatedTable() {
    writeAndArchive();
    var former = cluster.archiver();
    former.outdated = Optional.of(cluster.grouping());
    write();
    cluster.beforeFences =
        () -> {
          cluster.beforeFences = () -> {};
          cluster.seal(2);
        };
    former.rounds();
    cluster.switchOver();
    var time = writeAndWait();

    former.rounds();
    assertThat(former.status().newest().orElseThrow()).isBefore(time);
    former.restart();
    former.archiver.hurry();
    former.rounds();
    assertThat(former.status().newest().orElseThrow()).isBefore(time);

    former.outdated = Optional.empty();
    assertHasNoGap();
  }

  @Test
  @DisplayName("a seal that is lifted leaves no trace")
  void cancelled() {
    writeAndArchive();
    write();
    cluster.seal(2);
    cluster.work();
    cluster.cancel();
    write();

    assertHasNoGap();
  }

  @Test
  @DisplayName("a switch during a round is no problem")
  void duringRound() {
    writeAndArchive();
    write();
    var archiver = cluster.archiver();
    cluster.beforeFences =
        () -> {
          cluster.beforeFences = () -> {};
          cluster.regroup(2);
          throw new IllegalStateException("No replica of the old groups has answered.");
        };
    archiver.rounds();

    assertThat(archiver.status().problem()).isEmpty();
    assertHasNoGap();
  }

  @Test
  @DisplayName("a base of the old groups that ends after the switch is used, and passes its drill")
  void duringBase() {
    write();
    during(
        "verifyFiles",
        () -> {
          write();
          cluster.regroup(5);
          write();
          cluster.archiver().rounds();
        });

    assertHasNoGap();
    assertThat(store.named(".data")).hasSize(ModelCluster.GROUPS);
  }

  @Test
  @DisplayName("a drill that a regrouping overtakes reads the new groups")
  void duringDrill() {
    write();
    cluster.archiver().rounds();
    during("verifyFiles", this::write);
    var cuts = new AtomicInteger();
    cluster.beforeFences =
        () -> {
          if (isIn("readStore") && cuts.incrementAndGet() == 1) {
            write(); // So that the drill must wait for the archive.
          }
        };
    cluster.archiver().runBackgroundTasks();
    cluster.regroup(2);

    assertHasNoGap();
    assertThat(cuts).hasValueGreaterThan(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("an archive that is turned on during a regrouping begins with the groups that serve")
  void turnedOn(boolean hasSwitched) {
    write();
    cluster.seal(2);
    if (!hasSwitched) {
      cluster.work();
    }
    cluster.switchOver();
    write();

    assertHasNoGap();
  }

  @ParameterizedTest
  @ValueSource(strings = {"backlog", "groups"})
  @DisplayName("without the last batches of the old groups, a gap and a new base follow")
  void gap(String lost) {
    var before = writeAndArchive();
    write();
    cluster.regroup(2);
    write();
    if (lost.equals("backlog")) {
      cluster.dropBacklog();
    } else {
      cluster.finish();
    }

    assertRestoresAll();
    assertThat(eventsAt(before)).isOne();
    assertThat(verify()).hasSize(2);
    assertThat(status().warnings()).singleElement().asString().contains("has a gap after");
  }

  @Test
  @DisplayName("expiry forgets the old groups")
  void expiry() {
    writeAndArchive();
    cluster.regroup(2);
    cluster.runFor(Duration.ofMinutes(270));

    assertHasNoGap();
    assertThat(catalog().layouts()).hasSize(1);
  }

  @Test
  @DisplayName("another cluster is refused, whichever groups it has, even with an override")
  void otherCluster() {
    writeAndArchive();
    cluster.regroup(2);
    writeAndArchive();
    var before = new TreeMap<>(store.objects);
    var intruder = new ModelCluster(200, store, 3);

    for (var regroupings = 0; regroupings < 3; regroupings++) {
      intruder.archiver().archiver.overrideOwnershipCheck();
      assertRefused(intruder, "belongs to another cluster");
      intruder.regroup(2);
      assertRefused(intruder, "belongs to another cluster");
      intruder.finish();
    }
    assertThat(store.objects).isEqualTo(before);
  }

  @Test
  @DisplayName("the original notices a copy of its disks that has regrouped, and can go on")
  void regroupedCopy() {
    writeAndArchive();
    var copy = cluster.copyAt("/data");
    copy.run(TestEvents.append("Test|1", 1, 9));
    copy.regroup(2);
    copy.catchUp();
    write();

    assertRefused(cluster, "a copy of its disks has run");
    cluster.archiver().archiver.overrideOwnershipCheck();
    assertHasNoGap();
  }

  @Test
  @DisplayName("a regrouping segment continues only the old groups' own end")
  void foreignRegroupingSegment() {
    writeAndArchive();
    var ends = catalog().positions();
    cluster.regroup(2);
    cluster.catchUp();
    var segment = catalog().layouts().get(1).firstSegment();
    var regroupingSegment = cluster.archive.segment(catalog().objectOf(segment)).segment();

    assertThat(regroupingSegment.after(regroupingSegment.oldGroupEnds())).isPresent();
    assertThat(regroupingSegment.after(ends)).isEmpty();
  }
}
