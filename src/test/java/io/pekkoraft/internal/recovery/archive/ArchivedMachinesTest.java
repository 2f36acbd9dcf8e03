package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Which snapshots of the machine groups a restore takes from the archive, and when they expire. */
class ArchivedMachinesTest extends ArchiveFixture {
  private static final List<String> BOTH = List.of("jobs", "locks");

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
    new ArchivedMachines(cluster.archive).store(catalog(), files, size -> {});
    writeAndArchive();
    return time;
  }

  /** Stores a set in which only the locks have changed since the set in {@code folder}. */
  private Instant storeLocks(String folder) {
    cluster.pass(Duration.ofSeconds(1));
    var time = cluster.now();
    var files = ModelBackup.ofMachines(time, List.of("locks"), List.of(), Map.of("jobs", folder));
    new ArchivedMachines(cluster.archive).store(catalog(), files, size -> {});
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
