package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.cluster.placement.node.PlacementFiles;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.group.OfflineNode;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import io.pekkoraft.internal.recovery.standby.LocalRestore;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.testkit.SimulatedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests a restore that fills several data directories from one process. The tests simulate killing
 * the process between the steps of the restore, and check when the restore can be resumed.
 */
@FullTier
class LocalRestoreTest extends StandbyFixture {
  private final SimulatedFiles files = new SimulatedFiles();
  private Supplier<RestoreSource> source = () -> new ArchiveTail(archive);
  private RestorePoint point = RestorePoint.newest();
  private Consumer<BackupProgress> progress = step -> {};

  private Node node(String name) {
    var node = new Node(name, "", 1);
    node.files = files;
    return node;
  }

  private LocalRestore restore(String... names) {
    var target = shape.apply(RestoreTarget.of(Stream.of(names).map(directory::resolve).toList()));
    var environment =
        new Standby.Environment(
            files, OfflineNode::new, clock, Runnable::run, line -> {}, progress);
    return new LocalRestore(source, point, target, environment);
  }

  /** Returns whether the restore has ended before it was killed. */
  private boolean killWhen(BooleanSupplier isDue, String... names) {
    var restore = restore(names);
    try {
      while (!isDue.getAsBoolean()) {
        if (restore.step().equals(BackgroundJob.Next.END)) {
          return true;
        }
      }
      files.losePower();
      return false;
    } finally {
      restore.close();
    }
  }

  private void complete(String... names) {
    killWhen(() -> false, names);
  }

  private boolean isPublished(String name) {
    return Files.exists(directory.resolve(name).resolve("restored-from"));
  }

  private void assertOneCluster(String... names) {
    var tables =
        Stream.of(names)
            .map(name -> PlacementFiles.in(directory.resolve(name + "/placement").toString()))
            .peek(it ->
                assertThat(it.saved().orElseThrow().table().dataDirNumberOf(it.id())).isPresent())
            .map(it -> it.saved().orElseThrow().table());
    assertThat(tables.distinct()).hasSize(1);
    for (var name : names) {
      assertThat(directory.resolve(name).resolve("unfinished-restore")).doesNotExist();
    }
  }

  private void useSingleBackup() {
    var folder = catalog().chains().get(0).base().folder();
    source = () -> new SingleBackup(new BackupDirectory(store, folder));
  }

  @Test
  @DisplayName(
      "a restore that is killed again and again founds one cluster, and only reads its source")
  void killedRepeatedly() {
    var content = writeSegment();
    var objects = Set.copyOf(store.objects.keySet());

    var limit = 0;
    for (var hasEnded = false; !hasEnded; limit++) {
      var left = new int[] {limit};
      hasEnded = killWhen(() -> left[0]-- == 0, "a", "b");
    }

    assertOneCluster("a", "b");
    assertThat(node("a").read(ModelCluster::content)).isEqualTo(content);
    assertThat(node("b").read(ModelCluster::content)).isEqualTo(content);
    assertThat(store.objects.keySet()).isEqualTo(objects);
    assertThatThrownBy(() -> restore("a", "b")).hasMessageContaining("has data");
  }

  @Test
  @DisplayName("a partly published restore can only be completed, and never mixes with another one")
  void partlyPublished() throws IOException {
    useSingleBackup();
    killWhen(() -> isPublished("b"), "a", "b");
    assertThat(isPublished("a")).isFalse();

    assertThatThrownBy(() -> restore("c", "b")).hasMessageContaining("has data");
    assertThatThrownBy(() -> restore("c", "a")).hasMessageContaining("another unfinished");
    assertThatThrownBy(() -> restore("a", "c")).hasMessageContaining("another unfinished");
    assertThatThrownBy(node("a")::start).hasMessageContaining("another unfinished");
    Files.move(directory.resolve("b"), directory.resolve("moved"));
    assertThatThrownBy(() -> restore("a", "b")).hasMessageContaining("another unfinished");
    Files.move(directory.resolve("moved"), directory.resolve("b"));
    assertThat(directory.resolve("c")).doesNotExist();

    progress = LocalRestoreTest::cancel;
    complete("a", "b");

    assertOneCluster("a", "b");
  }

  @Test
  @DisplayName("only the same command completes a restore that was killed in its last cleanup")
  void killedInLastCleanup() throws IOException {
    killWhen(() -> isPublished("b"), "a", "b");
    var plan = directory.resolve("a/unfinished-restore/coordination/standby/plan");
    var saved = Files.readAllBytes(plan);
    complete("a", "b");
    DataDirectory.create(plan.getParent());
    Files.write(plan, saved);

    assertThatThrownBy(() -> restore("a", "c")).hasMessageContaining("another unfinished");
    assertThat(plan).exists();
    complete("a", "b");
    assertOneCluster("a", "b");

    DataDirectory.create(plan.getParent());
    assertThatThrownBy(() -> restore("a", "b"))
        .hasMessageContaining("is complete")
        .hasMessageNotContaining("Nothing was changed");
    assertOneCluster("a", "b");
  }

  @Test
  @DisplayName("a prepared directory that has lost its databases is not published")
  void preparedWithoutDatabases() {
    var staged = directory.resolve("a/unfinished-restore");
    killWhen(() -> Files.exists(staged.resolve("result")), "a");
    files.delete(staged.resolve("current/note"));

    assertThatThrownBy(() -> complete("a")).hasMessageContaining("has lost its event groups");
    assertThat(isPublished("a")).isFalse();
  }

  private static void cancel(BackupProgress step) {
    throw new CancellationException();
  }

  @Test
  @DisplayName("a prepared directory does not enter the cluster of a later decision")
  void preparedForAnotherCluster() throws IOException {
    var node = start(1);
    tryToPromote(/* isForced= */ true);
    while (Files.notExists(node.path().resolve("unfinished-restore/result"))) {
      node.step();
    }
    node.stop();
    Files.delete(directory.resolve("coordination/standby/promotion"));
    tryToPromote(/* isForced= */ true);

    node.start();

    assertThatThrownBy(node::work).hasMessageContaining("an earlier promotion or restore");
  }

  @Test
  @DisplayName("an interrupted restore of all writes is not resumed after the archive has got more")
  void archiveHasGrown() {
    var content = writeSegment();
    var offset = catalog().end().offset();
    progress = LocalRestoreTest::cancel;
    assertThatThrownBy(() -> complete("a")).hasMessageContaining("Repeat it to resume");
    writeSegment();

    assertThatThrownBy(() -> restore("a")).hasMessageContaining("--offset " + offset);
    var steps = new ArrayList<BackupProgress>();
    progress = steps::add;
    point = RestorePoint.atOffset(offset);
    complete("a");

    assertThat(node("a").read(ModelCluster::content)).isEqualTo(content);
    assertThat(steps).extracting(BackupProgress::fraction).isSorted().endsWith(1.0);
  }

  @Test
  @DisplayName("an interrupted restore of all writes is not resumed with outdated machine groups")
  void machineGroupHasChanged() {
    storeMachines();
    writeSegment();
    progress = LocalRestoreTest::cancel;
    assertThatThrownBy(() -> complete("a")).hasMessageContaining("Repeat it to resume");
    restore("a").close();
    storeMachines();

    var offset = catalog().end().offset();
    assertThatThrownBy(() -> restore("a")).hasMessageContaining("--offset " + offset);
    point = RestorePoint.atOffset(offset);
    restore("a").close();
  }

  private void storeMachines() {
    var saved = ModelBackup.ofMachines(cluster.now(), List.of("locks"), List.of());
    new MachineSetUploader(cluster.archive).store(catalog(), saved, size -> {});
  }

  @Test
  @DisplayName("damage in the archive is reported with the last good instant, and leaves no files")
  void damage() {
    writeSegment();
    var lost = catalog().segmentId().object();
    writeSegment();
    writeSegment();
    store.objects.put(lost, new byte[8]);

    assertThatThrownBy(() -> complete("new/a", "new/b"))
        .hasMessageContainingAll(lost, "last good instant");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("each node can restore its own directory from a single backup")
  void nodesOfSingleBackup() {
    useSingleBackup();
    var environment =
        new Standby.Environment(
            files, OfflineNode::new, clock, Runnable::run, line -> {}, progress);
    var running = new ArrayList<Standby>();
    for (var name : List.of("a", "b")) {
      var path = directory.resolve(name);
      var target = RestoreTarget.of(List.of(path));
      var options =
          new Standby.Options(
              path, name, "", 2, target, Optional.of(point), eraseWithin, Optional.empty());
      running.add(new Standby(source.get(), coordination(), options, environment));
    }

    for (var round = 0; round < 100; round++) {
      running.forEach(Standby::step);
    }
    running.forEach(Standby::close);

    assertOneCluster("a", "b");
    assertThat(node("a").read(ModelCluster::content))
        .hasSameSizeAs(content())
        .isEqualTo(node("b").read(ModelCluster::content));
  }

  @Test
  @DisplayName("an unfinished restore of version 0.3.0 is rejected, and left as it is")
  void formerRelease() throws IOException {
    var note = directory.resolve("b/unfinished-restore/progress/note");
    DataDirectory.create(note.getParent());
    Files.writeString(note, "{}");

    assertThatThrownBy(() -> restore("a", "b")).hasMessageContainingAll("0.3.0", "Empty all");
    assertThat(note).exists();
    assertThat(directory.resolve("a")).doesNotExist();
  }

  @Test
  @DisplayName("a standby continues with the note and the plan that version 0.3.0 has written")
  void standbyOfFormerRelease() throws IOException {
    var node = start(1);
    node.stop();
    var note = new ChecksummedFile(node.path().resolve("unfinished-restore/standby"));
    note.write(without(",\"run\":null,\"cluster\":null", note.read().orElseThrow()));
    var plan = directory.resolve("coordination/standby/plan");
    Files.writeString(plan, without(",\"route\":null", Files.readString(plan)));

    node.start();
    work();
    promote(/* isForced= */ true);

    node.assertHas(content());
  }

  private boolean hasDecided(String coordination) {
    return Files.exists(directory.resolve(coordination).resolve("standby/promotion"));
  }

  @Test
  @DisplayName("a restore is not resumed with old ids and offsets, unless a directory is published")
  void resumedLate() {
    killWhen(() -> hasDecided("a/unfinished-restore/coordination"), "a", "b");
    killWhen(() -> isPublished("d"), "c", "d");
    restore("a", "b").close();
    cluster.pass(Duration.ofMinutes(6));

    assertThatThrownBy(() -> complete("a", "b")).hasMessageContainingAll("too long ago", "Empty");
    assertThat(isPublished("b")).isFalse();
    complete("c", "d");
    assertOneCluster("c", "d");
  }

  private void stopTwoNodesAfterDecision() {
    end = Optional.of(RestorePoint.newest());
    nodes.addAll(List.of(new Node("a", "", 2), new Node("b", "", 2)));
    nodes.forEach(Node::start);
    for (var steps = 0; !hasDecided("coordination"); steps++) {
      assertThat(steps).isLessThan(1000);
      nodes.get(steps % 2).step();
    }
    nodes.forEach(Node::stop);
  }

  @Test
  @DisplayName(
      "a node does not resume a restore with old ids and offsets that no node has finished")
  void nodesResumedLate() {
    stopTwoNodesAfterDecision();
    cluster.pass(Duration.ofMinutes(6));

    nodes.get(0).start();
    assertThatThrownBy(nodes.get(0)::work).hasMessageContaining("too long ago");
    assertThat(isPublished("a")).isFalse();
  }

  @Test
  @DisplayName("a node can resume at any time after another node has finished its directory")
  void lastNodeResumedLate() {
    stopTwoNodesAfterDecision();
    nodes.get(0).start();
    work();
    cluster.pass(Duration.ofMinutes(6));

    nodes.get(1).start();
    work();
    assertOneCluster("a", "b");
  }

  @Test
  @DisplayName("a finished directory accepts only the command that has restored it")
  void finishedForAnotherPoint() {
    writeSegment();
    var offset = catalog().end().offset();
    writeSegment();
    end = Optional.of(RestorePoint.atOffset(offset));
    var node = start(1);
    node.start();
    work();
    assertThat(node.lines.get(node.lines.size() - 1)).contains("restored already");

    for (var other : List.of(Optional.of(point), Optional.<RestorePoint>empty())) {
      end = other;
      node.start();
      assertThatThrownBy(node::work).hasMessageContainingAll("as of", "--offset " + offset);
    }
  }

  @Test
  @DisplayName("a promoted directory does not pass for the result of a restore")
  void finishedByPromotion() {
    var node = start(1);
    promote(/* isForced= */ true);
    end = Optional.of(point);
    node.start();
    assertThatThrownBy(node::work).hasMessageContaining("promoted standby");
  }

  @Test
  @DisplayName("a finished directory does not pass for another backup at the same location")
  void finishedForAnotherBackup() {
    useSingleBackup();
    restoreOwnDirectory();
    restoreOwnDirectory();

    source = () -> new ArchiveTail(archive);
    assertThatThrownBy(this::restoreOwnDirectory).hasMessageContaining("another backup");
  }

  private void restoreOwnDirectory() {
    var path = directory.resolve("own");
    var target = RestoreTarget.of(List.of(path));
    var options =
        new Standby.Options(
            path, "own", "", 1, target, Optional.of(point), eraseWithin, Optional.empty());
    var environment = new Standby.Environment(files, clock, Runnable::run, line -> {}, progress);
    var standby = new Standby(source.get(), coordination(), options, environment);
    try {
      for (var steps = 0; !standby.step().equals(BackgroundJob.Next.END); steps++) {
        assertThat(steps).isLessThan(1000);
      }
    } finally {
      standby.close();
    }
  }

  /** Call it after the planning, which would skip the corrupt snapshot of an archive. */
  private void corruptSnapshot() {
    var snapshot = store.objects.keySet().stream().filter(it -> it.contains("locks")).findFirst();
    store.objects.put(snapshot.orElseThrow(), new byte[] {1});
  }

  @Test
  @DisplayName("a corrupt snapshot of a machine group is found before any event group is loaded")
  void corruptSnapshotOfLocalRestore() {
    storeMachines();
    writeSegment();
    var restore = restore("a");
    corruptSnapshot();

    assertThatThrownBy(restore::step).hasMessageContaining("locks");
    restore.close();
  }

  @Test
  @DisplayName("a node finds a corrupt snapshot before it loads any event group")
  void corruptSnapshotOfNode() {
    storeMachines();
    writeSegment();
    end = Optional.of(point);
    var node = node("a");
    nodes.add(node);
    node.start();
    node.step();
    corruptSnapshot();

    assertThatThrownBy(node::step).hasMessageContaining("locks");
  }

  private static String without(String part, String json) {
    assertThat(json).contains(part);
    return json.replace(part, "");
  }
}
