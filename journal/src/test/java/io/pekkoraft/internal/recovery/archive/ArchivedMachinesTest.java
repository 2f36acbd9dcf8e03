package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which snapshots of the machine groups (Raft groups that run an application's state machine)
 * a restore takes from the archive, and when these snapshots expire. In the test names, a "set"
 * consists of the snapshots that were archived together.
 */
@FullTier
class ArchivedMachinesTest extends ArchiveFixture {
  private static final List<String> BOTH = List.of("jobs", "locks");

  private final MachineSetUploader uploader = new MachineSetUploader(cluster.archive);

  ArchivedMachinesTest() {
    super(1);
  }

  @BeforeEach
  void firstBase() {
    writeAndArchive();
  }

  /** Returns the time of the set, which is restorable by then. */
  private Instant storeSet(List<String> groups, List<String> missing) {
    cluster.pass(Duration.ofSeconds(1));
    var time = cluster.now();
    var files = ModelBackup.ofMachines(time, groups, missing);
    uploader.store(catalog(), files, size -> {});
    writeAndArchive();
    return time;
  }

  /** Stores a set in which only the locks have changed since the set in {@code folder}. */
  private Instant storeLocks(String folder) {
    cluster.pass(Duration.ofSeconds(1));
    var time = cluster.now();
    var files = ModelBackup.ofMachines(time, List.of("locks"), List.of(), Map.of("jobs", folder));
    uploader.store(catalog(), files, size -> {});
    writeAndArchive();
    return time;
  }

  private String newestFolder() {
    return new ArchivedMachines(cluster.archive).foldersOf(catalog().generation()).get(0);
  }

  private Instant storeBoth() {
    return storeSet(BOTH, List.of());
  }

  private SavedMachines at(RestorePoint point) {
    return cluster.archive.planner().to(point).machines();
  }

  private Map<String, Instant> newest() {
    return at(RestorePoint.newest()).times();
  }

  private String lastObject(String file) {
    return store.named("machines-").stream()
        .filter(name -> name.endsWith(file))
        .reduce((older, newer) -> newer)
        .orElseThrow();
  }

  @Test
  @DisplayName("a restore takes the last set before its time, also from an earlier generation")
  void byTime() {
    var first = storeBoth();
    var generation = catalog().generation();
    cluster.restartAfter(Duration.ZERO);
    var between = writeAndArchive();
    var second = storeBoth();

    assertThat(catalog().generation()).isNotEqualTo(generation);
    assertThat(at(RestorePoint.at(between)).times())
        .isEqualTo(Map.of("jobs", first, "locks", first));
    assertThat(newest()).isEqualTo(Map.of("jobs", second, "locks", second));
  }

  @Test
  @DisplayName("an older set stands in for a damaged snapshot, which a verification reports")
  void damagedSnapshot() {
    var first = storeBoth();
    var second = storeBoth();
    store.objects.get(lastObject("locks.snapshot"))[0] ^= 1;

    assertThat(newest()).isEqualTo(Map.of("jobs", second, "locks", first));
    assertThatThrownBy(this::verify)
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("locks.snapshot");
  }

  @Test
  @DisplayName("an unfinished set is passed over, and does not hinder the next one")
  void unfinishedSet() {
    var first = storeBoth();
    storeBoth();
    store.objects.remove(lastObject("checksums"));

    assertThat(newest()).isEqualTo(Map.of("jobs", first, "locks", first));
    verify();
    var third = storeBoth();
    assertThat(newest()).isEqualTo(Map.of("jobs", third, "locks", third));
  }

  /** Fails more often than a reader looks ahead for the next set. */
  private void failRepeatedly(ArchiveCatalog latest) {
    for (var attempt = 0; attempt < 6; attempt++) {
      var files = ModelBackup.ofMachines(cluster.now().plusMillis(attempt), BOTH, List.of());
      assertThatThrownBy(() -> uploader.store(latest, files, size -> {}))
          .isInstanceOf(BackupException.class);
    }
  }

  @Test
  @DisplayName("uploads that time out neither hide a later set, nor damage it when they arrive")
  void lateUploads() {
    var late = new ArrayList<Runnable>();
    store.upload =
        upload -> {
          late.add(upload);
          throw store.failure("", new IOException("timed out"));
        };
    failRepeatedly(catalog());
    store.upload = Runnable::run;

    var stored = storeBoth();

    assertThat(newest()).isEqualTo(Map.of("jobs", stored, "locks", stored));
    late.forEach(Runnable::run);
    assertThat(newest()).isEqualTo(Map.of("jobs", stored, "locks", stored));
    verify();
  }

  @Test
  @DisplayName("a set that begins without the mount does not replace the first set")
  void mountReturns() {
    var first = storeBoth();
    var latest = catalog();
    var mounted = store.objects;
    store.objects = new TreeMap<>();
    store.upload =
        upload -> {
          store.objects = mounted;
          upload.run();
        };

    var second = first.plusMillis(1);
    uploader.store(latest, ModelBackup.ofMachines(second, BOTH, List.of()), size -> {});

    assertThat(newest()).isEqualTo(Map.of("jobs", second, "locks", second));
    verify();
  }

  @Test
  @DisplayName("a set under a missing mount does not count as stored, and hides no later set")
  void missingMount() {
    var latest = catalog();
    var mounted = store.objects;
    store.objects = new TreeMap<>();
    failRepeatedly(latest);
    store.objects = mounted;

    var stored = storeBoth();

    assertThat(newest()).isEqualTo(Map.of("jobs", stored, "locks", stored));
  }

  @Test
  @DisplayName("a standby notices a complete set that follows many unfinished ones")
  void afterUnfinishedSets() {
    for (var set = 0; set < 6; set++) {
      storeBoth();
      store.objects.remove(lastObject("checksums"));
    }
    var machines = new ArchivedMachines(cluster.archive);
    assertThat(machines.newestComplete(catalog().generation())).isEmpty();

    storeBoth();

    assertThat(machines.newestComplete(catalog().generation())).contains(newestFolder());
  }

  @Test
  @DisplayName("a set that has lost its manifest does not hide the later ones")
  void lostManifest() {
    storeBoth();
    storeBoth();
    var manifest = lastObject("manifest.json");
    var third = storeBoth();
    store.objects.remove(manifest);

    assertThat(newest()).isEqualTo(Map.of("jobs", third, "locks", third));
    assertThatThrownBy(this::verify).isInstanceOf(BackupException.class);
  }

  @Test
  @DisplayName("an unavailable group comes from an older set, and a deleted one from none")
  void unavailableAndDeleted() {
    var first = storeBoth();
    var second = storeSet(List.of("jobs"), List.of("locks", "never-saved"));

    assertThat(newest()).isEqualTo(Map.of("jobs", second, "locks", first));
    assertThat(at(RestorePoint.newest()).missing()).containsExactly("never-saved");
    var third = storeSet(List.of("jobs"), List.of());
    assertThat(newest()).isEqualTo(Map.of("jobs", third));
  }

  @Test
  @DisplayName("sets expire with their generation, even if the server lists none of them")
  void expiry() {
    storeBoth();
    storeBoth();
    store.isListed = name -> !name.contains("machines-");

    cluster.runFor(ModelCluster.SETTINGS.retention().minusMinutes(1));
    assertThat(store.named("machines-")).isNotEmpty();
    cluster.runFor(Duration.ofHours(4));

    assertThat(store.named("machines-")).isEmpty();
    verify();
  }

  @Test
  @DisplayName("a restore finds the snapshot of an idle group in the earlier set that has it")
  void idleGroup() {
    storeBoth();
    var folder = newestFolder();
    storeLocks(folder);
    var last = storeLocks(folder);

    var saved = at(RestorePoint.newest());

    assertThat(saved.times()).isEqualTo(Map.of("jobs", last, "locks", last));
    assertThat(saved.missing()).isEmpty();
    verify();
  }

  @Test
  @DisplayName(
      "if the set with an idle group's snapshot is damaged, an older one stands in, and a"
          + " verification reports it")
  void damagedSetOfIdleGroup() {
    var first = storeBoth();
    storeBoth();
    var checksums = lastObject("checksums");
    var last = storeLocks(newestFolder());

    store.objects.remove(checksums);

    assertThat(newest()).isEqualTo(Map.of("jobs", first, "locks", last));
    assertThatThrownBy(this::verify).isInstanceOf(BackupException.class);
  }
}
