package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DrillTest extends ArchiveFixture {
  DrillTest() {
    super(3);
  }

  private Optional<String> failure() {
    return status().lastDrill().orElseThrow().failure();
  }

  /** Runs a task between the cut of the next base and that of its drill. */
  private void duringNextBase(Runnable task) {
    var bases = store.named("checksums").size();
    store.hook =
        () -> {
          if (store.named("checksums").size() > bases) {
            store.hook = () -> {};
            task.run();
          }
        };
  }

  @Test
  @DisplayName("later writes, deletions and overwritten states are no differences")
  void passes() {
    write();
    cluster.run(new SaveState("S|1", TestEvents.state(1, 1, 70_000)));
    duringNextBase(
        () -> {
          cluster.run(new DeleteEntity(ID, 1));
          cluster.run(new SaveState("S|1", TestEvents.state(2, 2, 10)));
          cluster.run(TestEvents.append("B|1", 1, 150));
        });
    cluster.catchUp();

    assertThat(failure()).isEmpty();
    assertThat(cluster.disk.allFiles()).as("the scratch space").isEmpty();
    assertThat(cluster.members)
        .allMatch(it -> it.status().lastDrill().equals(status().lastDrill()));
  }

  @Test
  @DisplayName("without scratch space the status says so, and the drill follows when there is some")
  void noSpace() {
    cluster.spareBytes = 0;
    write();

    assertThat(cluster.work().problem().orElse("")).contains("free space", "scratch-dir");
    assertThat(status().lastDrill()).isEmpty();
    assertThat(eventsAt(RestorePoint.newest())).isOne();

    cluster.spareBytes = Long.MAX_VALUE;
    cluster.catchUp();
    assertThat(failure()).isEmpty();
  }

  @Test
  @DisplayName("no drill puts a base on a node's disk after the deadline of its deleted data")
  void afterErasureDeadline() {
    write();
    duringNextBase(() -> cluster.pass(ModelCluster.ERASE_WITHIN.plusSeconds(1)));

    cluster.step(Duration.ofSeconds(1));
    cluster.step(Duration.ofSeconds(1));

    assertThat(catalog().inventory().bases().get(0).drill())
        .isEqualTo(BaseBackup.DrillResult.NOT_YET);
  }

  @Test
  @DisplayName("no drill brings back what an operator has had erased, and the next base gets one")
  void afterRequestedErasure() {
    write();
    duringNextBase(() -> cluster.scratch.onRequestedErasure(cluster.now().plusMillis(1)));

    cluster.catchUp();
    assertThat(catalog().currentChain().orElseThrow().base().drill())
        .isEqualTo(BaseBackup.DrillResult.NOT_YET);

    cluster.runFor(ModelCluster.SETTINGS.baseInterval().plusMinutes(2));
    assertThat(catalog().currentChain().orElseThrow().base().drill())
        .isEqualTo(BaseBackup.DrillResult.PASSED);
  }

  @Test
  @DisplayName("segments that follow the cut of the running store are no differences")
  void segmentsAfterCut() {
    write();
    var once = new AtomicBoolean();
    duringNextBase(
        () ->
            cluster.pages =
                page -> {
                  for (var round = once.getAndSet(true) ? 3 : 0; round < 3; round++) {
                    cluster.run(
                        TestEvents.append(
                            TestEvents.idInGroup("B" + round, 0, ModelCluster.GROUPS), 1, 1));
                    cluster.archiver().rounds();
                  }
                  return page;
                });
    cluster.catchUp();

    assertThat(failure()).isEmpty();
    assertThat(status().warnings()).isEmpty();
  }

  @Test
  @DisplayName("each base has its drill, also if its archiver has crashed before")
  void afterEachBase() {
    writeAndArchive();
    var first = status().lastDrill().orElseThrow().time();
    duringNextBase(
        () ->
            cluster.pages =
                page -> {
                  throw store.failure("", new IOException("crash"));
                });
    cluster.runFor(Duration.ofMinutes(61));
    assertThat(status().lastDrill().orElseThrow().time()).isEqualTo(first);

    cluster.pages = UnaryOperator.identity();
    cluster.members.get(1).lead(0, 0);
    cluster.catchUp();
    assertThat(status().lastDrill().orElseThrow().time()).isAfter(first);
  }

  @Test
  @DisplayName("a base that lacks an event fails, although its checksums are right")
  void missingEvent() {
    assertFinds((key, value, page) -> {}, "lacks keys");
  }

  @Test
  @DisplayName("a base with another value fails")
  void otherValue() {
    assertFinds(
        (key, value, page) -> page.put(key, Arrays.copyOf(value, value.length + 1)),
        "other keys or values");
  }

  private interface Damage {
    void put(byte[] key, byte[] value, Mutations.Builder page);
  }

  private void damageEvents(Damage damage) {
    cluster.pages =
        page -> {
          var damaged = Mutations.builder();
          page.forEach(
              (key, value) -> {
                if (key[0] == 'e') {
                  damage.put(key, value, damaged);
                } else {
                  damaged.put(key, value);
                }
              },
              key -> {});
          return damaged.build();
        };
    duringNextBase(() -> cluster.pages = UnaryOperator.identity());
  }

  private void assertFinds(Damage damage, String difference) {
    write();
    damageEvents(damage);
    cluster.catchUp();

    assertThat(failure().orElse("")).contains(difference);
  }

  @Test
  @DisplayName("a base that has failed its drill lets no older one expire")
  void keepsOlderBase() {
    var first = writeAndArchive();
    damageEvents((key, value, page) -> {});
    cluster.runFor(Duration.ofMinutes(280));

    assertThat(eventsAt(first)).isOne();
  }

  @Test
  @DisplayName(
      "a restore passes over a base that has failed its drill, if an older one leads there")
  void prefersOlderBase() {
    writeAndArchive();
    damageEvents((key, value, page) -> {});
    cluster.runFor(Duration.ofMinutes(70));

    assertThat(eventsAt(RestorePoint.newest())).isOne();
  }

  @Test
  @DisplayName("a flipped bit in a segment fails the drill, and a new base follows")
  void flippedSegment() {
    write();
    duringNextBase(
        () -> {
          write();
          cluster.archiver().rounds();
          var bytes = store.objects.get(lastSegmentWithWrite());
          bytes[bytes.length - 9] ^= 1;
        });
    cluster.step(Duration.ofSeconds(1));
    assertThat(failure().orElse("")).contains("does not match its checksum");
    assertThat(status().newest()).isEmpty();

    assertThat(eventsAt(cluster.catchUp())).isEqualTo(2);
    assertThat(failure()).isEmpty();
    assertThat(status().warnings()).hasSize(1);
  }
}
