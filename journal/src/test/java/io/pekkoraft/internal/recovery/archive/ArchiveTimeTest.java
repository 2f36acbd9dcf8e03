package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.writer.LoggedGroup;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the archive handles a wall clock that is wrong or jumps. The cluster has a single node,
 * so there are no other clocks that could overrule the wrong clock.
 */
@FullTier
class ArchiveTimeTest extends ArchiveFixture {
  private static final List<Duration> JUMPS =
      Stream.of(
              Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofDays(1), Duration.ofDays(365))
          .flatMap(jump -> Stream.of(jump, jump.negated()))
          .toList();

  ArchiveTimeTest() {
    super(1);
  }

  private void setClock(Duration shift) {
    cluster.members.forEach(it -> it.shift = shift);
  }

  @Test
  @DisplayName("after a jump of seconds, only those seconds are uncertain, and a restore says so")
  void shortJump() {
    for (var jump : JUMPS) {
      var before = writeAndArchive();
      setClock(jump);
      write();
      cluster.work();
      var during = cluster.now().minusSeconds(2);
      assertThat(status().newest()).contains(before);
      assertThat(status().warnings()).singleElement().asString().contains("uncertain");
      assertThat(eventsAt(RestorePoint.newest())).isEqualTo(events);

      setClock(Duration.ZERO);
      var after = writeAndArchive();
      writeAndArchive();
      assertThat(eventsAt(before)).isEqualTo(events - 3);
      assertThat(eventsAt(after)).isEqualTo(events - 1);
      assertThat(status().warnings()).isEmpty();
      var ranges = verify();
      assertThat(ranges).noneMatch(it -> it.last().isAfter(cluster.now()));
      assertThatThrownBy(() -> eventsAt(during))
          .hasMessageContainingAll(
              "is uncertain", before.toString(), ranges.get(ranges.size() - 1).first().toString());
    }
  }

  @Test
  @DisplayName("a jump that no round has seen shows in the times of the writes")
  void jumpBetweenRounds() {
    writeAndArchive();
    setClock(Duration.ofSeconds(-30));
    write();
    var during = cluster.now().plusSeconds(3);
    cluster.pass(Duration.ofSeconds(6));
    setClock(Duration.ZERO);
    write();

    assertThat(eventsAt(cluster.catchUp())).isEqualTo(3);
    assertThatThrownBy(() -> eventsAt(during)).hasMessageContaining("is uncertain");
  }

  @Test
  @DisplayName("a clock that is a year ahead, even for an hour, deletes nothing, and stops no base")
  void yearAhead() {
    var first = writeAndArchive();
    cluster.runFor(Duration.ofMinutes(70));
    setClock(Duration.ofDays(365));
    write();
    cluster.runFor(Duration.ofMinutes(60));
    assertThat(eventsAt(first)).isOne();
    assertThat(status().warnings()).singleElement().asString().contains("expiry is");

    setClock(Duration.ZERO);
    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
    assertThat(verify()).noneMatch(it -> it.last().isAfter(cluster.now()));
    var old = store.named("generation-");
    cluster.runFor(Duration.ofMinutes(270));
    assertThat(store.objects).doesNotContainKeys(old.toArray(String[]::new));
    assertThat(store.named("checksums")).hasSizeBetween(4, 5);
  }

  @Test
  @DisplayName("a long range of wrong times is no longer offered once the clock has returned")
  void revoked() {
    var first = writeAndArchive();
    setClock(Duration.ofHours(-2));
    write();
    cluster.runFor(ClusterClock.SETTLING_TIME.multipliedBy(3));
    setClock(Duration.ZERO);
    writeAndArchive();

    assertThat(verify()).hasSize(2).first().matches(it -> it.last().equals(first));
  }

  @Test
  @DisplayName("a process that starts with a wrong clock does no lasting harm")
  void wrongStart() {
    for (var jump : JUMPS.subList(2, JUMPS.size())) {
      cluster.catchUp();
      cluster.runFor(Duration.ofMinutes(2));
      var before = writeAndArchive();
      setClock(jump);
      cluster.restartAfter(Duration.ofSeconds(5));
      write();
      cluster.work();
      var during = cluster.now();
      setClock(Duration.ZERO);
      cluster.restartAfter(Duration.ofSeconds(5));
      cluster.work();

      assertThat(eventsAt(writeAndArchive())).isEqualTo(events);
      assertThat(eventsAt(before)).isEqualTo(events - 2);
      assertThat(verify()).noneMatch(it -> it.contains(during.plus(jump).minusSeconds(1)));
      assertThatThrownBy(() -> eventsAt(during)).hasMessageContaining("is uncertain");
    }
  }

  @Test
  @DisplayName("a clock that was wrong from the start is trusted again after its correction")
  void correction() {
    setClock(Duration.ofHours(2));
    cluster.restartAfter(Duration.ZERO);
    write();
    cluster.work();
    setClock(Duration.ZERO);
    write();
    cluster.work();
    assertThatThrownBy(() -> eventsAt(cluster.now())).hasMessageContaining("can't restore");

    cluster.runFor(ClusterClock.SETTLING_TIME.plusMinutes(2));
    assertThat(eventsAt(writeAndArchive())).isEqualTo(3);
    assertThat(verify()).noneMatch(it -> it.last().isAfter(cluster.now()));
  }

  @Test
  @DisplayName("the time in which no node ran is uncertain, and does not count for the retention")
  void downtime() {
    var before = writeAndArchive();
    cluster.runFor(Duration.ofMinutes(70));
    cluster.restartAfter(Duration.ofDays(30));
    writeAndArchive();
    cluster.runFor(Duration.ofMinutes(30));

    assertThat(eventsAt(before)).isOne();
    assertThatThrownBy(() -> eventsAt(before.plus(Duration.ofDays(3))))
        .hasMessageContaining("no node was running");
    assertThat(status().warnings()).singleElement().asString().contains("expiry is");
  }

  @Test
  @DisplayName("time counts for the retention across restarts")
  void restarts() {
    var first = writeAndArchive();
    for (var restart = 0; restart < 14; restart++) {
      cluster.runFor(Duration.ofMinutes(20));
      cluster.restartAfter(Duration.ofSeconds(10));
    }

    assertThatThrownBy(() -> eventsAt(first)).hasMessageContaining("retention");
  }

  @Test
  @DisplayName("a monotonic clock that leaps together with the wall clock expires nothing")
  void leap() {
    var first = writeAndArchive();
    cluster.runFor(Duration.ofMinutes(70));
    cluster.step(Duration.ofDays(365));
    cluster.runFor(Duration.ofMinutes(30));

    assertThat(eventsAt(first)).isOne();
  }

  @Test
  @DisplayName("each instant of an outage of the archive can be restored, however few its writes")
  void outage() {
    writeAndArchive();
    store.hook =
        () -> {
          throw store.failure("", new IOException("away"));
        };
    cluster.runFor(Duration.ofMinutes(10));
    write();
    cluster.runFor(Duration.ofMinutes(10));
    store.hook = () -> {};
    var end = writeAndArchive();

    assertThat(verify()).hasSize(1);
    assertThat(eventsAt(end.minusSeconds(300))).isEqualTo(2);
  }

  @Test
  @DisplayName("a clock that keeps jumping does not let the catalog grow without a limit")
  void manyJumps() {
    var times = TrustedTimes.EMPTY;
    for (var number = 1; number <= 4 * TrustedTimes.MAX_RANGES; number++) {
      var reading = new ClockReading(5000L * number, number <= 10 || number % 2 == 0);
      var round =
          new TrustedTimes.RoundTimes(Optional.of(reading), reading.millis(), 0, Optional.empty());
      times = times.after(number, ArchiveSegment.empty(0, List.of()), round);
    }

    assertThat(times.ranges()).hasSize(TrustedTimes.MAX_RANGES);
    assertThat(times.ranges().get(0).lengthMillis()).isEqualTo(45_000);
  }

  @Test
  @DisplayName("a write that commits slowly leaves the times trusted, and is restored at its own")
  void slowCommit() {
    cluster.catchUp();
    var began = cluster.now();
    cluster.submit(ModelCluster.append(ID, 1, 1));
    cluster.work();
    cluster.groups().forEach(LoggedGroup::commit);
    cluster.catchUp();

    assertThat(verify()).hasSize(1);
    assertThat(eventsAt(began)).isOne();
  }

  @Test
  @DisplayName("a restore has an event at its own timestamp, and at its own offset")
  void ownTimestamp() {
    cluster.catchUp();
    for (var number = 1; number <= 12; number++) {
      write(); // The first has the time of the round before it.
      cluster.step(Duration.ofMillis(number % 2));
      cluster.pass(Duration.ofMillis(1 - number % 2));
      cluster.archiver().rounds();
    }
    cluster.catchUp();

    for (var event : ModelCluster.orderOf(cluster.data())) {
      assertThat(eventsAt(Instant.ofEpochMilli(event.timestamp()))).isEqualTo(event.number());
      assertThat(eventsAt(RestorePoint.atOffset(event.offset()))).isEqualTo(event.number());
      assertThat(cluster.archive.planner().to(RestorePoint.atOffset(event.offset())).time())
          .isEqualTo(Instant.ofEpochMilli(event.timestamp()));
    }
    assertThatThrownBy(() -> eventsAt(RestorePoint.atOffset(5)))
        .hasMessageContaining("It has the offsets");
  }
}
