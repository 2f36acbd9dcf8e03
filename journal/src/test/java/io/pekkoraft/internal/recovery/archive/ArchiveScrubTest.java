package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import java.time.Duration;
import java.util.Comparator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the archive finds and handles objects that become corrupt after they were uploaded and
 * successfully read back. The scrub is the background check that reads the stored objects again to
 * find such damage.
 */
@FullTier
class ArchiveScrubTest extends ArchiveFixture {
  private static final Duration PASS = ModelCluster.SETTINGS.scrubInterval().plusMinutes(10);

  ArchiveScrubTest() {
    super(1);
  }

  /** The segment with the last write, or the largest file of a kind. */
  private String objectOf(String kind) {
    return kind.equals("segment")
        ? lastSegmentWithWrite()
        : store.named(kind).stream()
            .max(Comparator.comparing(it -> store.objects.get(it).length))
            .orElseThrow();
  }

  private void flipBit(String name) {
    var bytes = store.objects.get(name);
    bytes[bytes.length - 6] ^= 1;
  }

  private void failVerification() {
    var planner = cluster.archive.planner().reportingTo(cluster.archiver().archiver::reportDamage);
    assertThatThrownBy(() -> planner.verify(progress -> {})).hasMessageContaining("checksum");
  }

  private void assertWarns() {
    assertThat(status().warnings()).singleElement().asString().contains("checksum");
  }

  @Test
  @DisplayName("an emptied file of a base is noticed as soon as a missing one")
  void emptied() {
    var lost = writeAndArchive();
    store.objects.put(objectOf(".sst"), new byte[0]);
    cluster.runFor(MissingObjectCheck.INTERVAL);

    assertWarns();
    assertThat(eventsAt(cluster.catchUp())).isOne();
    assertThat(verify()).noneMatch(it -> it.contains(lost));
  }

  @ParameterizedTest
  @ValueSource(strings = {"segment", ".sst", "MANIFEST"})
  @DisplayName(
      "the next pass finds a flipped bit in an old object, withdraws its instants and starts a"
          + " base")
  void flipped(String kind) {
    writeAndArchive();
    var lost = writeAndArchive();
    flipBit(objectOf(kind));
    cluster.runFor(PASS);

    assertWarns();
    assertThat(verify()).noneMatch(it -> it.contains(lost));
    assertThat(catalog().inventory().bases())
        .as("one for each hour, and one for the damage")
        .hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(strings = {"segment", ".sst", "manifest.json"})
  @DisplayName(
      "damage that a verification finds is acted on at once, and a repaired object counts again")
  void reported(String kind) {
    writeAndArchive();
    var lost = writeAndArchive();
    var name = objectOf(kind);
    flipBit(name);

    failVerification();
    assertWarns();
    cluster.step(Duration.ofSeconds(1));
    assertThat(catalog().inventory().bases()).hasSize(2);
    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(verify()).noneMatch(it -> it.contains(lost));
    assertWarns();

    flipBit(name);
    cluster.runFor(PASS);
    assertThat(eventsAt(lost)).isEqualTo(2);
  }

  @Test
  @DisplayName("a report that the archiver can't confirm withdraws nothing")
  void falseAlarm() {
    var time = writeAndArchive();
    flipBit(objectOf(".sst"));
    failVerification();
    flipBit(objectOf(".sst"));

    assertThat(cluster.work().warnings()).isEmpty();
    assertThat(eventsAt(time)).isOne();
  }

  @Test
  @DisplayName("a pass ends although the archiver restarts after each step")
  void continues() {
    writeAndArchive();
    for (var round = 0; round < ArchiveScrub.SEGMENTS_PER_RUN; round++) {
      cluster.step(Duration.ofSeconds(1));
    }
    writeAndArchive();
    flipBit(objectOf("segment"));
    while (catalog().inventory().scrub().isEmpty() && catalog().elapsedMillis() < PASS.toMillis()) {
      cluster.step(Duration.ofMinutes(1));
    }
    assertThat(status().warnings()).isEmpty();

    for (var step = 0; step < 4; step++) {
      cluster.restartAfter(Duration.ZERO);
      while (cluster.archiver().archiver.catalogIfWriting().isEmpty()) {
        cluster.step(Duration.ofSeconds(1));
      }
    }

    assertWarns();
  }

  @Test
  @DisplayName("a pass that takes longer than its interval is a warning")
  void late() {
    writeAndArchive();
    cluster
        .archiver()
        .archiver
        .update(
            catalog().generation(), it -> it.with(ArchiveScrub.Progress.beginningAt(catalog())));
    for (var minute = 0; minute < PASS.toMinutes(); minute++) {
      cluster.pass(Duration.ofMinutes(1));
      cluster.archiver().rounds();
    }

    assertThat(status().warnings())
        .singleElement()
        .asString()
        .contains("scrub takes longer", "copy-rate");
    assertThat(cluster.work().warnings()).isEmpty();
  }

  @Test
  @DisplayName("a base whose positions are damaged lets no older one expire")
  void expiry() {
    var first = writeAndArchive();
    cluster.runFor(Duration.ofMinutes(235));
    flipBit(store.named("manifest.json").get(1));
    cluster.runFor(Duration.ofMinutes(30));

    assertThat(eventsAt(first.plus(Duration.ofMinutes(100)))).isOne();
  }
}
