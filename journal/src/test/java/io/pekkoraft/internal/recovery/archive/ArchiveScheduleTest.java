package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.TestEvents;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests what the archive (the continuous backup) uploads, downloads and deletes over days of
 * virtual time, with the default settings from {@code reference.conf}.
 */
@FullTier
class ArchiveScheduleTest extends ArchiveFixture {
  private static final String HOURLY = "archive.interval = 1h\n";

  private Duration round = Duration.ofHours(1);
  private int states;
  private long storedBytes;

  ArchiveScheduleTest() {
    super(1);
  }

  /** Returns after the first base. */
  private void start(String settings, int bytes) {
    var defaults = ConfigFactory.defaultReference().getConfig("pekko-raft");
    var config = ConfigFactory.parseString(settings).withFallback(defaults);
    cluster.settings = ArchiveSettings.read(config);
    cluster.restartAfter(Duration.ZERO);
    grow(bytes);
    writeAndArchive();
  }

  /** The payloads are random and all differ, so compression saves nothing. */
  private void grow(long bytes) {
    for (var target = storedBytes + bytes; storedBytes < target; states++) {
      var size = (int) Math.min(50_000 + states, target - storedBytes);
      cluster.run(new SaveState("S|" + states, TestEvents.state(1, 1, size)));
      storedBytes += size;
    }
  }

  private void runHours(int hours) {
    for (var left = Duration.ofHours(hours).dividedBy(round); left > 0; left--) {
      cluster.step(round);
    }
  }

  private void restart() {
    cluster.restartAfter(Duration.ZERO);
    cluster.archiver().archiver.hurry();
    cluster.catchUp();
  }

  private List<BaseBackup> bases() {
    return catalog().inventory().bases();
  }

  /**
   * A store of 1 GB at a scale of 1 to 240, also in its rounds, each of which uploads a catalog.
   */
  @Test
  @DisplayName(
      "a store that grows by 1 % a day uploads at most a quarter of daily bases in a week, and is"
          + " not downloaded daily")
  void week() {
    round = Duration.ofSeconds(5 * 240);
    start("archive.interval = " + round.toMillis(), 1_000_000_000 / 240);
    store.uploadedBytes = 0;
    var dailyBases = 0L;
    for (var day = 1; day <= 7; day++) {
      store.downloadedBytes = 0;
      grow(storedBytes / 100);
      runHours(24);
      dailyBases += storedBytes;
      System.out.printf(
          "Day %d downloads %.2f of the store.%n", day, 1.0 * store.downloadedBytes / storedBytes);
      assertThat(store.downloadedBytes).isLessThan(day < 7 ? storedBytes / 4 : 5 * storedBytes);
    }

    System.out.printf(
        "The week uploads %.3f of daily bases.%n", 1.0 * store.uploadedBytes / dailyBases);
    assertThat(bases()).hasSize(2);
    assertThat(store.uploadedBytes).isLessThan(dailyBases / 4);
  }

  @Test
  @DisplayName("a base is due when the writes have half the size of the last, but at most daily")
  void byWrites() {
    start(HOURLY, 1_000_000);
    grow(400_000);
    runHours(30);
    restart();
    assertThat(bases()).hasSize(1);
    grow(150_000);
    runHours(1);
    assertThat(bases()).hasSize(2);

    grow(2_000_000);
    runHours(23);
    assertThat(bases()).hasSize(2);
    runHours(2);
    assertThat(bases()).hasSize(3);
  }

  @Test
  @DisplayName("plain groups, which no segment has, get a base each day")
  void plainGroups() {

    start(HOURLY, 1_000_000);
    cluster.hasPlainGroups = true;

    runHours(25);

    assertThat(bases()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "a base without a node's plain groups is reported, and repeated when the node returns")
  void silentNode(boolean hasPlainGroups) {
    start(HOURLY, 1_000_000);
    cluster.hasPlainGroups = true;
    cluster.silentNodes = List.of("n3");
    runHours(28);
    assertThat(bases()).hasSize(2);
    assertThat(status().warnings()).singleElement().asString().contains("plain group", "[n3]");

    cluster.hasPlainGroups = hasPlainGroups;
    cluster.silentNodes = List.of();
    runHours(4);

    assertThat(bases()).hasSize(hasPlainGroups ? 3 : 2);
    assertThat(status().warnings()).isEmpty();
  }

  /** The first generation has all that was written so far. */
  private void assertExpiresAfterDays(int days) {
    runHours(24 * days - 1);
    assertThat(store.named("generation-1/")).isNotEmpty();
    assertThat(status().warnings()).isEmpty();
    runHours(3);
    assertThat(store.named("generation-1/")).isEmpty();
    assertThat(eventsAt(cluster.now().minus(Duration.ofDays(7)))).isOne();
  }

  @Test
  @DisplayName("data expires after 14 days, and no generation grows for a whole week")
  void defaultBound() {
    start(HOURLY, 200_000);
    assertExpiresAfterDays(14);
    assertThat(catalog().generations()).hasSizeGreaterThan(bases().size());
  }

  @Test
  @DisplayName("with a base interval of a day, data expires after 8 days")
  void explicitInterval() {
    start(HOURLY + "archive.base-interval = 24h", 200_000);
    assertExpiresAfterDays(8);
  }

  @Test
  @DisplayName("a requested base lets all before it expire after 7 days")
  void requested() {
    start(HOURLY, 200_000);
    cluster.archiver().archiver.requestBase();
    cluster.catchUp();

    assertThat(bases()).hasSize(2);
    assertExpiresAfterDays(7);
  }

  @Test
  @DisplayName("a request outlasts a restart, and a base that has begun before it does not count")
  void requestIsKept() {
    start(HOURLY, 200_000);
    var isRecorded = cluster.archiver().archiver.requestBase();
    cluster.archiver().rounds();
    assertThat(isRecorded).isCompletedWithValue(true);
    during("readBackChunk", () -> cluster.archiver().archiver.requestBase());
    restart();

    assertThat(bases()).hasSize(3);
  }

  private void assertFindsFlipWithinDays(int days, String object) {
    var bytes = store.objects.get(object);
    bytes[bytes.length - 6] ^= 1;
    for (var half = 0; half < 2 * days; half++) {
      runHours(12);
      restart();
    }
    assertThat(status().warnings()).singleElement().asString().contains("checksum");
    runHours(25);
    assertThat(status().warnings()).isEmpty();
  }

  @Test
  @DisplayName("despite restarts, the scrub finds damage after the newest base within a day")
  void shortPass() {
    start(HOURLY, 200_000);
    writeAndArchive();
    assertFindsFlipWithinDays(1, lastSegmentWithWrite());
  }

  @Test
  @DisplayName("despite restarts and short passes, the scrub finds damage in a base within a week")
  void fullPass() {
    start(HOURLY, 200_000);
    assertFindsFlipWithinDays(7, store.named(".sst").get(0));
  }
}
