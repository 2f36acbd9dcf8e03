package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import io.pekkoraft.internal.recovery.backup.SavedSnapshots;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.testkit.SimulatedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the promotion of a standby, which turns a copy of the data that follows the archive into a
 * new cluster. The tests cover when a promotion is allowed, up to which point of the archive it
 * includes the writes, and which data directories bootstrap the new cluster.
 */
@FullTier
class PromotionTest extends StandbyFixture {

  @Test
  @DisplayName("after `ctl close`, all nodes end with all writes, and the same last offsets")
  void orderlyStop() {
    start(3);
    var content = writeSegment();
    var stop = stopCluster();
    cluster.step(Duration.ofSeconds(1));
    nodes.get(0).work();

    var decision = promote(/* isForced= */ false);

    assertThat(decision.losses()).isEmpty();
    assertThat(decision.cluster().hasFinalSnapshots()).isTrue();
    assertThat(stops().promotion()).isPresent();
    for (var node : nodes) {
      node.assertHas(content);
      assertThat(node.loads()).isOne();
      assertThat(node.read(handle -> WriterHandover.read(handle).ceiling()))
          .isEqualTo(nodes.get(0).read(handle -> WriterHandover.read(handle).ceiling()))
          .allMatch(ceiling -> ceiling >= catalog().end().offset());
    }
    assertThat(states()).containsOnly("promoted");
    stops().resume(stop);
    assertThat(promote(/* isForced= */ false)).isEqualTo(decision);
  }

  @Test
  @DisplayName("without a final segment, or after the cluster has resumed, nothing is changed")
  void needsFinalSegment() {
    start(1);
    assertRefused(/* isForced= */ false, "no final segment");
    stops().resume(stopCluster());
    assertRefused(/* isForced= */ false, "no final segment");
    var stop = stopCluster();
    during("createPromotion", () -> stops().resume(stop));
    assertRefused(/* isForced= */ false, "has just been opened");
    assertThat(stops().promotion()).isEmpty();
    var content = writeSegment();
    work();

    assertThat(promote(/* isForced= */ true).losses()).hasSize(1);

    assertThat(stops().promotion()).isPresent();
    nodes.get(0).assertHas(content);
  }

  @Test
  @DisplayName("of two standbys, only one is promoted, also if they try at the same time")
  void twoStandbys() {
    start(1);
    stopCluster();
    var last = stops().finalSegment().orElseThrow();

    during("createPromotion", () -> assertThat(stops().promote(last, "other")).isTrue());
    assertRefused(/* isForced= */ false, "another standby has been promoted");
    assertRefused(/* isForced= */ false, "Another standby was promoted");

    assertThat(stops().promote(last, "other")).isTrue();
    assertThat(promote(/* isForced= */ true).losses())
        .singleElement()
        .asString()
        .contains("both clusters accept writes");
  }

  @Test
  @DisplayName("whenever the promotions of two standbys overlap, exactly one of them wins")
  void overlappingStandbys() {
    stopCluster();
    var last = stops().finalSegment().orElseThrow();
    var before = new TreeMap<>(store.objects);
    var overlaps = true;
    for (var access = 1; overlaps; access++) {
      store.objects = new TreeMap<>(before);
      var untilOther = new AtomicInteger(access);
      var hasOtherWon = new AtomicBoolean();
      store.hook =
          () -> {
            if (untilOther.decrementAndGet() == 0) {
              hasOtherWon.set(stops().promote(last, "other"));
            }
          };
      var hasWon = stops().promote(last, "own");
      overlaps = untilOther.get() <= 0;
      store.hook = () -> {};

      hasWon |= stops().promote(last, "own");
      assertThat(hasWon).as("at access %d", access).isNotEqualTo(hasOtherWon.get());
    }
  }

  @Test
  @DisplayName("a standby is refused if its archive ignores conditional writes")
  void archiveWithoutConditionalWrites() {
    store.ignoresConditions = true;

    assertCannotJoin(new Node("n1", "", 1), "does not honor conditional writes");
  }

  @Test
  @DisplayName("nodes do not coordinate through a location that ignores conditional writes")
  void coordinationWithoutConditionalWrites() {
    var ignoring = new MemoryStore();
    ignoring.ignoresConditions = true;
    coordinationStore = Optional.of(ignoring);

    assertCannotJoin(new Node("n1", "", 1), "--coordination");
  }

  @Test
  @DisplayName("a standby that could not check its archive is promoted only with a loss")
  void promotionWithoutConditionalWrites() {
    start(1);
    stopCluster();
    store.ignoresConditions = true;

    assertThatThrownBy(() -> tryToPromote(/* isForced= */ false))
        .hasMessageContaining("does not honor conditional writes");
    assertThat(stops().promotion()).isEmpty();

    assertThat(promote(/* isForced= */ true).losses()).isNotEmpty();
  }

  @Test
  @DisplayName(
      "a forced promotion that does not see a `ctl open` yet does not claim to be lossless")
  void forcedMissesOpen() {
    start(1);
    var stop = stopCluster();
    store.on("standby", stops()::finalSegment);
    stops().resume(stop);

    assertThat(store.on("standby", () -> promote(/* isForced= */ true)).losses()).isNotEmpty();
  }

  @Test
  @DisplayName("a promotion finds an erasure whose note it does not see yet")
  void promotionMissesErasure() {
    start(1);
    var notes = OperatorNotes.ofErasures(archive);
    store.on("standby", notes::newest);
    OperatorNotes.addErasure(archive, 0);
    writeSegment();
    OperatorNotes.addErasure(archive, 0);
    var last = notes.newest().orElseThrow().segment();
    stopCluster();

    assertThat(store.on("standby", () -> promote(/* isForced= */ false)).erasure()).contains(last);
  }

  @Test
  @DisplayName("a forced promotion reports a corrupt object, but no advice for a failed restore")
  void lossesOfCorruptArchive() {
    start(1);
    writeSegment();
    work();
    stopCluster();
    store.objects.put(store.named("manifest").getLast(), new byte[] {'?'});

    assertThat(promote(/* isForced= */ true).losses())
        .anyMatch(it -> it.contains("damaged"))
        .noneMatch(it -> it.contains("Nothing was changed") || it.contains("--time"));
  }

  @Test
  @DisplayName("a command that has lost against `ctl open` keeps a promotion that another one uses")
  void sharedPromotion() {
    var stop = stopCluster();
    var last = stops().finalSegment().orElseThrow();
    during(
        "claimOf",
        () -> {
          assertThat(stops().promote(last, "own")).isTrue();
          stops().resume(stop);
        });

    assertThat(stops().promote(last, "own")).isFalse();

    assertThat(stops().claimOf("own")).isPresent();
  }

  @Test
  @DisplayName("a command that has lost against `ctl open` keeps a fence that --force has reported")
  void forcedDuringRevocation() {
    var stop = stopCluster();
    var last = stops().finalSegment().orElseThrow();
    var before = new TreeMap<>(store.objects);
    var overlaps = true;
    for (var access = 1; overlaps; access++) {
      store.objects = new TreeMap<>(before);
      var untilForced = new AtomicInteger(access);
      var isFenceReported = new AtomicBoolean();
      Runnable forceAtAccess =
          () -> {
            if (untilForced.decrementAndGet() == 0) {
              stops().promoteByForce("own");
              isFenceReported.set(stops().claimOf("own").isPresent());
            }
          };
      during(
          "createPromotion",
          () -> {
            stops().resume(stop);
            store.hook = forceAtAccess;
          });

      assertThat(stops().promote(last, "own")).isFalse();
      overlaps = untilForced.get() <= 0;
      store.hook = () -> {};

      if (isFenceReported.get()) {
        assertThat(stops().promotion()).as("the fence, at access %d", access).isPresent();
      }
    }
  }

  @Test
  @DisplayName("a forced promotion does not report a fence that a stalled command then removes")
  void fenceOfStalledCommand() {
    start(1);
    var stop = stopCluster();
    var last = stops().finalSegment().orElseThrow();
    var forced = new AtomicReference<StandbyCoordination.Decision>();
    during(
        "claimOf",
        () -> {
          stops().resume(stop);
          store.upload =
              upload -> {
                throw store.failure("", new IOException("access denied"));
              };
          forced.set(tryToPromote(/* isForced= */ true));
          store.upload = Runnable::run;
        });

    assertThat(stops().promote(last, "stalled")).isFalse();

    assertThat(stops().promotion()).isEmpty();
    assertThat(forced.get().warnings()).anyMatch(it -> it.contains("NOT shut out"));
  }

  @Test
  @DisplayName("a forced promotion reports a fence whose write has succeeded despite an error")
  void fenceDespiteError() {
    start(1);
    store.upload =
        upload -> {
          upload.run();
          if (store.objects.containsKey("promoted")) {
            store.upload = Runnable::run;
            throw store.failure("", new IOException("timeout"));
          }
        };

    assertThat(promote(/* isForced= */ true).isFormerShutOut()).isTrue();
  }

  @Test
  @DisplayName("a `ctl open` that comes after the fence does not stop the promotion")
  void lateOpen() {
    start(1);
    var stop = stopCluster();
    store.hook =
        () -> {
          if (isIn("freeze")) {
            store.hook = () -> {};
            stops().resume(stop);
          }
        };

    assertThat(promote(/* isForced= */ false).losses()).isEmpty();
    assertThat(stops().promotion()).isPresent();
  }

  @Test
  @DisplayName("a forced promotion shuts the former cluster out if the base's manifest is corrupt")
  void corruptManifest() {
    corruptArchive("manifest");
  }

  @ParameterizedTest
  @ValueSource(strings = {"checksums", "segment-", ".final", "claims/"})
  @DisplayName("a forced promotion shuts the former cluster out, whichever objects are corrupt")
  void corruptArchive(String objects) {
    var node = start(1);
    var content = writeSegment();
    work();
    stopCluster();
    assertThat(store.named(objects)).isNotEmpty();
    store.named(objects).forEach(name -> store.objects.put(name, new byte[] {'?'}));

    var decision = promote(/* isForced= */ true);

    assertThat(stops().promotion()).isPresent();
    assertThat(decision.isFormerShutOut()).isTrue();
    assertThat(decision.losses()).noneMatch(it -> it.contains("Nothing was changed"));
    node.assertHas(content);
  }

  @Test
  @DisplayName("a forced promotion does not claim to shut anybody out through an empty location")
  void emptyLocation() {
    start(1);
    store.objects = new TreeMap<>();

    assertThat(promote(/* isForced= */ true).warnings())
        .anyMatch(it -> it.contains("NOT shut out"));
    assertThat(store.objects).isEmpty();
  }

  @Test
  @DisplayName("a read-only archive shuts nobody out, so the promotion must be forced, and warns")
  void readOnlyArchive() {
    start(1);
    stopCluster();
    store.upload =
        upload -> {
          throw store.failure("", new IOException("access denied"));
        };

    assertRefused(/* isForced= */ false, "can't be shut out");

    assertThat(tryToPromote(/* isForced= */ true).warnings())
        .anyMatch(
            it -> it.contains("another standby") && it.contains("two clusters accept writes"));
  }

  @Test
  @DisplayName("a node finds its corrupt copy of a machine group's snapshot, and copies it again")
  void damagedLocalSnapshot() throws IOException {
    var original = store.objects.get(storeMachines() + "locks.snapshot");
    var node = start(1);
    Files.write(localSnapshot(node), new byte[] {(byte) ~original[0]});

    cluster.pass(Duration.ofMinutes(61));
    work();

    assertThat(localSnapshot(node)).hasBinaryContent(original);
  }

  private static Path localSnapshot(Node node) throws IOException {
    try (var files = Files.walk(node.path())) {
      return files.filter(it -> it.endsWith("locks.snapshot")).findFirst().orElseThrow();
    }
  }

  @Test
  @DisplayName("most nodes of each group must follow, and a silent one joins without data")
  void needsMostNodes() {
    start(3);
    nodes.get(1).stop();
    nodes.get(2).stop();
    workAfterMinute();
    stopCluster();
    assertRefused(/* isForced= */ false, "are not following");
    assertThat(stops().promotion()).isEmpty();

    nodes.get(1).start();
    work();
    assertThat(promote(/* isForced= */ false).cluster().directories()).hasSize(2);

    nodes.get(2).start();
    work();
    nodes.get(2).assertJoinsWithoutData();
  }

  @Test
  @DisplayName("after a forced promotion, or from an archive of 0.3.0, machines see a restore")
  void noFinalSnapshots() {
    start(1);
    stopCluster();

    var forced = promote(/* isForced= */ true).cluster();

    assertThat(forced.hasFinalSnapshots()).isFalse();
    var all = forced.directories();
    var of030 = NewCluster.draw(forced.shape(), 8, forced.time(), all, all, SavedSnapshots.NONE);
    assertThat(of030.withFinalSnapshots().hasFinalSnapshots()).isFalse();
  }

  private String storeMachines() {
    var files = ModelBackup.ofMachines(cluster.now(), List.of("locks"), List.of());
    new MachineSetUploader(cluster.archive).store(catalog(), files, size -> {});
    var sets = store.named("locks.snapshot");
    return sets.get(sets.size() - 1).replace("locks.snapshot", "");
  }

  @Test
  @DisplayName("only a forced promotion takes an older snapshot in place of a damaged final one")
  void damagedFinalSnapshot() {
    start(1);
    var older = storeMachines();
    var last = storeMachines();
    stopCluster(Optional.of(last));
    store.objects.get(last + "locks.snapshot")[0] ^= 1;

    assertRefused(/* isForced= */ false, "lacks the snapshot of [locks]");

    var snapshots = tryToPromote(/* isForced= */ true).state().snapshots();
    assertThat(snapshots.machines().get("locks").folder()).isEqualTo(older);
  }

  @Test
  @DisplayName("a segment that a node finds during a promotion does not take it beyond the cut")
  void segmentDuringPromotion() {
    var node = start(1);
    var content = writeSegment();
    work();
    // Between the node's look at the standby, and its search of the archive.
    var isDecided = new AtomicBoolean();
    var decision = directory.resolve("coordination/standby/promotion");
    var delayed = directory.resolve("delayed");
    during(
        "refresh",
        () -> {
          tryToPromote(/* isForced= */ true);
          isDecided.set(decision.toFile().renameTo(delayed.toFile()));
          writeSegment();
        });
    work();
    work();
    assertThat(isDecided).isTrue();
    assertThat(standby().problems(Optional.empty()))
        .singleElement()
        .asString()
        .contains("not completed");

    assertThat(delayed.toFile().renameTo(decision.toFile())).isTrue();
    work();

    node.assertHas(content);
    assertThat(node.loads()).isOne();
  }

  @Test
  @DisplayName("a node that is beyond the cut loads a base backup again")
  void beyondTheCut() {
    var node = start(2);
    cluster.pass(Duration.ofSeconds(1));
    var content = content();
    write();
    var known = Set.copyOf(store.objects.keySet());
    cluster.archiver().rounds();
    node.work();
    store.objects.keySet().retainAll(known);

    promote(/* isForced= */ true);

    nodes.forEach(it -> it.assertHas(content));
    assertThat(node.loads()).isEqualTo(2);
  }

  @Test
  @DisplayName("without the archive, the nodes with the newest state found the cluster")
  void lostArchive() {
    start(3);
    var content = writeSegment();
    nodes.get(1).work(); // Its last report does not show that yet.
    loseArchive();
    assertRefused(/* isForced= */ false, "the region is down");

    var decision = promote(/* isForced= */ true);

    assertThat(decision.isFormerShutOut()).isFalse();
    nodes.get(0).assertJoinsWithoutData();
    nodes.get(1).assertHas(content);
    nodes.get(2).assertJoinsWithoutData();
  }

  @Test
  @DisplayName("each node loads only its groups, and each group gets one replica in each zone")
  void zones() {
    start(6);

    for (var zone : List.of("a", "b", "c")) {
      var ofZone = standby().nodes().stream().filter(node -> node.zone().equals(zone));
      assertThat(ofZone.flatMap(node -> node.groups().stream())).containsExactlyInAnyOrder(0, 1, 2);
    }
    var content = writeSegment();
    tryToPromote(/* isForced= */ true);
    var own = standby().nodes().get(0).groups();
    nodes.get(0).work();
    assertThat(own).hasSizeBetween(1, 2);
    nodes.get(0).assertHas(own.stream().map(content::get).toList());
  }

  @Test
  @DisplayName("an emptied disk loads again before the promotion, and founds no peer after it")
  void emptiedDisk() throws IOException {
    var node = start(2);
    node.loseDisk();
    node.start();
    work();
    promote(/* isForced= */ true);
    node.assertHas(content());

    node.loseDisk();
    loseArchive();
    node.start();
    work();

    node.assertJoinsWithoutData();
  }

  @Test
  @DisplayName("a volume snapshot from before the promotion does not found its peers again")
  void volumeSnapshot() throws IOException {
    var node = start(2);
    var note = node.path().resolve("unfinished-restore/standby");
    var saved = Files.readAllBytes(note);
    promote(/* isForced= */ true);

    node.loseDisk();
    Files.createDirectories(note.getParent());
    Files.write(note, saved);
    var snapshots =
        note.resolveSibling(
            new String(saved, UTF_8).replaceAll("(?s).*(snapshots-[^\"]+).*", "$1"));
    Files.createDirectories(snapshots);
    node.start();
    work();

    node.assertJoinsWithoutData();
  }

  @Test
  @DisplayName("a node whose disk fails at any step of its end finishes when it is started again")
  void interruptedEnd() {
    var untilFailure = new AtomicInteger(Integer.MAX_VALUE);
    var node = new Node("n1", "", 1);
    node.files =
        new SimulatedFiles(
            new SplittableRandom(1), () -> untilFailure.decrementAndGet() < 0, () -> false);
    nodes.add(node);
    node.start();
    work();
    var content = writeSegment();
    tryToPromote(/* isForced= */ true);

    var failures = 0;
    for (; !node.hasEnded; failures++) {
      untilFailure.set(failures);
      try {
        work();
      } catch (StorageEngine.Failure | StoreException e) {
        untilFailure.set(Integer.MAX_VALUE);
        assertThat(node.path().resolve("unfinished-restore")).exists();
        node.losePower();
        node.start();
      }
    }

    untilFailure.set(Integer.MAX_VALUE);
    assertThat(failures).isGreaterThan(5);
    node.assertHas(content);
  }

  @Test
  @DisplayName("a finished directory is left alone, and any other data is refused")
  void directoriesWithData() throws IOException {
    var node = start(1);
    assertThatThrownBy(new Node("n1", "", 1)::start).hasMessageContaining("in use");
    promote(/* isForced= */ true);
    loseArchive();
    DataDirectory.deleteTree(directory.resolve("coordination"));

    node.start();
    work();
    assertThat(node.lines.get(node.lines.size() - 1)).contains("Nothing was changed");

    archive = new Archive(new DirectoryStore(directory.resolve("another")));
    assertThatThrownBy(node::start).hasMessageContaining("has data");
    assertThat(node.path().resolve("unfinished-restore")).doesNotExist();
  }

  private void assertCannotJoin(Node node, String reason) {
    node.start();
    assertThatThrownBy(node::work).hasMessageContaining(reason);
    node.close();
  }

  @Test
  @DisplayName("a node with other options, without a place, or with another archive is refused")
  void foreignNodes() throws IOException {
    start(1).stop();

    assertCannotJoin(new Node("n2", "", 2), "`--nodes 1 --follow`, and not `--nodes 2 --follow`");
    assertCannotJoin(new Node("n2", "", 1), "no place for n2");
    var other = new ModelCluster(200, new MemoryStore(), 1);
    other.catchUp();
    archive = other.archive;
    assertCannotJoin(nodes.get(0), "another cluster");

    DataDirectory.deleteTree(directory.resolve("coordination"));
    assertCannotJoin(nodes.get(0), "has the data of another cluster");
  }

  @Test
  @DisplayName("nodes that do not follow end by themselves at the same time, and shut nothing out")
  void pointInTime() {
    var content = writeSegment();
    end = Optional.of(RestorePoint.at(cluster.catchUp()));
    cluster.pass(Duration.ofSeconds(2));
    writeSegment();

    start(2);
    work();
    work();

    nodes.forEach(node -> node.assertHas(content));
    assertThat(stops().promotion()).isEmpty();
  }
}
