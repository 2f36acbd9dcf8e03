package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.TestEvents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the status of the archive matches what a restore would find, whatever happens to the
 * archive location. For example, its mount may disappear, or the location may be emptied or
 * reverted to an earlier state.
 */
@FullTier
class ArchiveLocationTest extends ArchiveFixture {
  ArchiveLocationTest() {
    super(3);
  }

  private void assertRefusedOnAllNodes(ModelCluster refused, String problem) {
    refused.work();
    for (var member : refused.members) {
      assertThat(member.status().problem().orElse("")).contains(problem);
      assertThat(member.status().refused()).isTrue();
      assertThat(member.status().newest()).isEmpty();
    }
  }

  @Test
  @DisplayName("a mount that vanishes is a problem, gets no object, and loses no instant")
  void vanishedMount() {
    loseMount(() -> {});
  }

  @Test
  @DisplayName("a mount that is missing at a start is not taken for a new archive")
  void missingMount() {
    loseMount(() -> cluster.restartAfter(Duration.ofSeconds(5)));
  }

  private void loseMount(Runnable meanwhile) {
    writeAndArchive();
    var share = store.objects;
    store.objects = new TreeMap<>();
    meanwhile.run();
    write();
    assertRefusedOnAllNodes(cluster, "has vanished or is empty");
    var time = cluster.now();
    cluster.pass(Duration.ofSeconds(2));
    write();
    assertThat(store.objects).isEmpty();

    store.objects = share;
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(3);
    assertThat(eventsAt(time)).isEqualTo(2);
    assertThat(verify()).hasSize(1);
  }

  @Test
  @DisplayName("a mount that vanishes at any moment of a round loses no write")
  void vanishesDuringRound() {
    writeAndArchive();
    for (var moment = 0; moment < 12; moment++) {
      write();
      var share = store.objects;
      var left = new AtomicInteger(moment);
      store.hook =
          () -> store.objects = left.getAndDecrement() == 0 ? new TreeMap<>() : store.objects;
      cluster.step(Duration.ofSeconds(1));
      store.hook = () -> {};
      store.objects = share;

      assertThat(eventsAt(cluster.catchUp())).isEqualTo(events);
    }
    assertThat(status().warnings()).isEmpty();
  }

  @Test
  @DisplayName("a new node learns from the others that an empty location is not new")
  void newArchiver() {
    writeAndArchive();
    store.objects.clear();
    cluster.archiver().saved = Optional.empty();
    cluster.archiver().restart();

    assertRefusedOnAllNodes(cluster, "has vanished or is empty");
  }

  @Test
  @DisplayName("an upload that arrives late in an emptied location does not hide the new archive")
  void remnant() {
    writeAndArchive();
    cluster.restartAfter(Duration.ZERO);
    writeAndArchive();
    var former = store.objects;
    var late =
        store.named("generation-2/").stream()
            .filter(it -> it.endsWith("/segment-1"))
            .findAny()
            .orElseThrow();
    store.objects = new TreeMap<>();
    assertRefusedOnAllNodes(cluster, "has vanished or is empty");
    cluster.archiver().archiver.overrideOwnershipCheck();
    cluster.catchUp();

    store.objects.put(late, former.get(late));

    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
  }

  @Test
  @DisplayName("a location that has gone back is a problem until an operator overrides the check")
  void goneBack() {
    var first = writeAndArchive();
    var snapshot = new TreeMap<>(store.objects);
    cluster.restartAfter(Duration.ZERO); // So that no node knows the archiver of the snapshot.
    writeAndArchive();
    store.objects = snapshot;
    assertRefusedOnAllNodes(cluster, "has been rolled back");

    cluster.archiver().archiver.overrideOwnershipCheck();
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(eventsAt(first)).isOne();
    assertThat(verify()).hasSize(2);
    assertThat(status().warnings()).singleElement().asString().contains("has a gap after");
  }

  @Test
  @DisplayName(
      "a new location is rolled out without an override, and a return to the old one keeps it")
  void otherLocation() {
    var first = writeAndArchive();
    var former = store.objects;
    store.objects = new TreeMap<>();
    cluster.archiver().location = "new";
    cluster.archiver().restart();
    assertThat(eventsAt(writeAndArchive())).isEqualTo(2);

    store.objects = former;
    cluster.members.forEach(it -> it.location = "former");
    cluster.restartAfter(Duration.ZERO);
    assertRefusedOnAllNodes(cluster, "can no longer compare");
    cluster.archiver().archiver.overrideOwnershipCheck();
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(eventsAt(first)).isOne();
  }

  @Test
  @DisplayName("a deposed node that ends a background task does not depose its successor")
  void deposedDuringBackgroundTask() {
    writeAndArchive();
    var former = cluster.archiver();
    var markers = new ArrayList<String>();
    during(
        "Withdrawal",
        () -> {
          cluster.members.get(1).lead(0, 0);
          former.rounds();
          cluster.archiver().rounds();
          markers.addAll(store.named("claims/"));
        });
    while (markers.isEmpty()) {
      cluster.pass(Duration.ofMinutes(1));
      former.rounds();
      former.runBackgroundTasks();
    }

    assertThat(store.named("claims/")).isEqualTo(markers);
  }

  @Test
  @DisplayName("a node that is deposed during an upload does not offer that segment")
  void deposedDuringUpload() {
    var before = writeAndArchive();
    var former = cluster.archiver();
    cluster.pass(Duration.ofSeconds(1));
    during(
        "put",
        () -> {
          cluster.members.get(1).lead(0, 0);
          cluster.archiver().rounds();
        });
    former.rounds();

    assertThat(former.status().newest()).contains(before);
  }

  @Test
  @DisplayName("an override begins an emptied archive anew, and does not cover the next loss")
  void overrideIsUsedOnce() {
    writeAndArchive();
    cluster.drill();
    cluster.work();
    store.objects.clear();
    cluster.work();
    assertThat(status().lastDrill()).isPresent();
    cluster.archiver().archiver.overrideOwnershipCheck();
    assertThat(eventsAt(cluster.catchUp())).isOne();
    assertThat(cluster.members).allMatch(it -> it.status().newest().equals(status().newest()));

    store.objects.clear();
    assertRefusedOnAllNodes(cluster, "has vanished or is empty");
  }

  @Test
  @DisplayName("an upload that is not read back as it was written trims no backlog")
  void readBack() {
    var before = writeAndArchive();
    write();
    store.upload =
        upload -> {
          var known = Set.copyOf(store.named("segment-"));
          upload.run();
          store.named("segment-").stream()
              .filter(name -> !known.contains(name))
              .map(store.objects::get)
              .forEach(bytes -> bytes[bytes.length - 9] ^= 1);
        };
    cluster.step(Duration.ofSeconds(1));
    assertThat(status().problem().orElse("")).contains("does not match its checksum");
    assertThat(status().newest()).contains(before);

    store.upload = Runnable::run;
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(verify()).hasSize(1);
  }

  @Test
  @DisplayName("an upload that fails, and arrives later, replaces nothing")
  void lateUpload() {
    writeAndArchive();
    var late = new ArrayList<Runnable>();
    store.upload =
        upload -> {
          late.add(upload);
          throw store.failure("", new IOException("timed out"));
        };
    cluster.step(Duration.ofSeconds(1));
    store.upload = Runnable::run;
    writeAndArchive();
    late.forEach(Runnable::run);

    assertThat(eventsAt(RestorePoint.newest())).isEqualTo(2);
  }

  @Test
  @DisplayName("with listings that show nothing, all is restored, and all expires")
  void emptyListings() {
    store.isListed = name -> false;
    assertExpires();
  }

  @Test
  @DisplayName("a deleted archive that listings still show is no damage of the next one")
  void listingOfFormerArchive() {
    store.listsDeleted = true;
    writeAndArchive();
    cluster.members.get(1).lead(0, 0);
    writeAndArchive();
    List.copyOf(store.objects.keySet()).forEach(store::delete);
    assertRefusedOnAllNodes(cluster, "is empty");
    cluster.archiver().archiver.overrideOwnershipCheck();
    writeAndArchive();

    assertThat(eventsAt(RestorePoint.newest())).isEqualTo(3);
    assertThat(verify()).hasSize(1);
  }

  @Test
  @DisplayName("with listings that keep deleted objects, no expired time is offered")
  void staleListings() {
    store.listsDeleted = true;
    assertExpires();
  }

  private void assertExpires() {
    var first = writeAndArchive();
    var old = store.named("generation-");
    cluster.runFor(Duration.ofMinutes(270));

    assertThat(eventsAt(writeAndArchive())).isEqualTo(2);
    assertThat(eventsAt(RestorePoint.newest())).isEqualTo(2);
    assertThat(verify()).singleElement().matches(it -> it.first().isAfter(first));
    assertThat(store.objects).doesNotContainKeys(old.toArray(String[]::new));
    assertThat(status().warnings()).isEmpty();
  }

  @Test
  @DisplayName("a copy of the disks under other paths writes nothing, even if it starts first")
  void copyElsewhere() {
    writeAndArchive();
    var staging = cluster.copyAt("/staging");
    var before = new TreeMap<>(store.objects);
    staging.run(TestEvents.append("Test|1", 1, 9));
    assertRefusedOnAllNodes(staging, "under other node names or paths");
    assertThat(store.objects).isEqualTo(before);
    staging.members.get(1).lead(0, 0);
    staging.members.get(0).rounds();
    assertThat(staging.members.get(0).status().problem()).isPresent();

    cluster.restartAfter(Duration.ZERO);
    cluster.step(Duration.ZERO);
    assertThat(cluster.members).allMatch(it -> it.status().newest().isPresent());
    assertThat(eventsAt(writeAndArchive())).isEqualTo(2);
  }

  @Test
  @DisplayName("disks that have moved write the archive after an override, without a gap")
  void moved() {
    writeAndArchive();
    cluster.members.forEach(it -> it.path = "/new");
    cluster.restartAfter(Duration.ZERO);
    write();
    assertRefusedOnAllNodes(cluster, "claim-archive");
    cluster.archiver().archiver.overrideOwnershipCheck();
    cluster.catchUp();
    cluster.restartAfter(Duration.ZERO);

    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(verify()).hasSize(1);
  }

  @Test
  @DisplayName("nodes that restart or move one after the other need no override")
  void rollingMove() {
    writeAndArchive();
    for (var member : cluster.members) {
      member.path = "/new";
      member.restart();
      member.lead(0, 0);
      assertThat(eventsAt(writeAndArchive())).isEqualTo(events);
    }
  }

  @Test
  @DisplayName(
      "a pod keeps its identity with another address, and a container with another host name")
  void identities() {
    var identity = new LastSeenSegment.Identity(List.of("10.0.0.1:7355", "shop-0"), "/data");

    assertThat(
            identity.isSameAs(
                new LastSeenSegment.Identity(List.of("10.0.0.2:7355", "shop-0"), "/data")))
        .isTrue();
    assertThat(
            identity.isSameAs(
                new LastSeenSegment.Identity(List.of("10.0.0.1:7355", "3fa9"), "/data")))
        .isTrue();
    assertThat(
            identity.isSameAs(
                new LastSeenSegment.Identity(List.of("10.0.0.2:7355", "test-0"), "/data")))
        .isFalse();
    assertThat(identity.isSameAs(new LastSeenSegment.Identity(identity.names(), "/copy")))
        .isFalse();
  }

  @Test
  @DisplayName(
      "an identical copy does not take the archive from the original, even from an idle one")
  void identicalCopyBesideOriginal() {
    writeAndArchive();
    var copy = cluster.copyAt("/data");
    var markers = store.named("claims/");
    for (var round = 0; round < 6; round++) {
      cluster.step(Duration.ofMillis(500));
      copy.step(Duration.ofMillis(500));
    }

    assertThat(copy.archiver().status().problem().orElse("")).contains("is being written by");
    assertThat(store.named("claims/")).isEqualTo(markers);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/data", "/staging"})
  @DisplayName("a claim on a copy does not take the archive while the original is writing it")
  void claimBesideOriginal(String path) {
    writeAndArchive();
    var copy = cluster.copyAt(path);
    var markers = store.named("claims/");
    for (var round = 0; round < 12; round++) {
      cluster.step(Duration.ofMillis(500));
      copy.archiver().archiver.overrideOwnershipCheck();
      copy.step(Duration.ofMillis(500));
    }

    assertThat(store.named("claims/")).isEqualTo(markers);
    assertThat(copy.archiver().status().problem().orElse("")).contains("is being written by");
    assertThat(eventsAt(writeAndArchive())).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "after an identical copy has written, the original notices, and no restore mixes them")
  void identicalCopyFirst() {
    writeAndArchive();
    var copy = cluster.copyAt("/data");
    copy.run(TestEvents.append("Test|1", 1, 9));
    copy.catchUp();
    write();
    var time = cluster.now();
    assertRefusedOnAllNodes(cluster, "a copy of its disks has run");
    assertThat(ModelCluster.orderOf(cluster.restore(RestorePoint.newest())))
        .isEqualTo(ModelCluster.orderOf(copy.data()));

    cluster.archiver().archiver.overrideOwnershipCheck();
    cluster.catchUp();
    assertThat(eventsAt(time)).isEqualTo(2);
    assertThat(eventsAt(RestorePoint.newest())).isEqualTo(2);
    assertThat(verify()).hasSize(1);
    assertRefusedOnAllNodes(copy, "a copy of its disks has run");
  }

  @Test
  @DisplayName("the original does not continue the times that an idle copy has called complete")
  void idleCopyMeanwhile() {
    writeAndArchive();
    var copy = cluster.copyAt("/data");
    write();
    var time = copy.catchUp();
    copy.runFor(Duration.ofMinutes(3));
    assertRefusedOnAllNodes(cluster, "a copy of its disks has run");

    cluster.archiver().archiver.overrideOwnershipCheck();
    cluster.catchUp();
    assertThat(eventsAt(time)).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "a restore finds a write that an idle copy has passed by less than a commit may take")
  void briefIdleCopy() {
    writeAndArchive();
    var copy = cluster.copyAt("/data");
    write();
    var time = copy.catchUp();
    copy.step(Duration.ofSeconds(30));

    cluster.catchUp();
    assertThat(eventsAt(time)).isEqualTo(2);
  }

  @Test
  @DisplayName("a copy that can't compare its history does not take the archive")
  void copyWithoutBacklog() {
    writeAndArchive();
    var copy = cluster.copyAt("/data");
    writeAndArchive();
    for (var number = 1; number <= 30; number++) {
      for (var group = 0; group < ModelCluster.GROUPS; group++) {
        var id = TestEvents.idInGroup("B", group, ModelCluster.GROUPS);
        copy.run(TestEvents.append(id, number, number));
      }
    }
    copy.dropBacklog();

    assertRefusedOnAllNodes(copy, "can no longer compare");
  }

  @Test
  @DisplayName("without a backlog, a generation that no node remembers needs an override")
  void forgottenGeneration() {
    var first = writeAndArchive();
    var lastSeen = cluster.members.stream().map(it -> it.saved).toList().iterator();
    cluster.restartAfter(Duration.ZERO);
    cluster.catchUp();
    // As if the archiver had crashed before any node recorded its generation.
    cluster.members.forEach(it -> it.saved = lastSeen.next());
    cluster.restartAfter(Duration.ZERO);
    write();
    cluster.dropBacklog();

    assertRefusedOnAllNodes(cluster, "can no longer compare");
    cluster.archiver().archiver.overrideOwnershipCheck();
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(eventsAt(first)).isOne();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, ModelCluster.GROUPS, 4})
  @DisplayName(
      "another cluster with any number of groups writes nothing here, even with an override")
  void otherCluster(int groups) {
    writeAndArchive();
    var before = new TreeMap<>(store.objects);
    var intruder = new ModelCluster(200, store, 3, groups);
    intruder.archiver().archiver.overrideOwnershipCheck();

    assertRefusedOnAllNodes(intruder, "belongs to another cluster");
    assertThat(store.objects).isEqualTo(before);
  }

  @Test
  @DisplayName("after a recovery, the running archiver does not continue the former history")
  void recovery() {
    var before = writeAndArchive();
    cluster.recover();
    write();

    assertRefusedOnAllNodes(cluster, "before a restore or a recovery");
    assertThat(verify()).singleElement().matches(it -> it.last().equals(before));
  }

  @Test
  @DisplayName("of two clusters that begin at any two moments, at most one gets the archive")
  void race() {
    for (var moment = 0; moment < 100; moment += 3) {
      var shared = new MemoryStore();
      var rivals = List.of(new ModelCluster(1, shared, 1), new ModelCluster(50, shared, 1));
      var left = new AtomicInteger(moment);
      shared.hook =
          () -> {
            if (left.getAndDecrement() == 0) {
              rivals.get(1).archiver().rounds();
            }
          };
      rivals.get(0).archiver().rounds();

      assertThat(rivals).filteredOn(it -> it.work().newest().isPresent()).hasSize(1);
    }
  }
}
