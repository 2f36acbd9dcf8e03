package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.testkit.SimulatedFiles;
import io.pekkoraft.testkit.SimulatedStore;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SpaceReclaimerTest {
  private static final byte[] KEY = {1};

  private final SimulatedFiles files = new SimulatedFiles(() -> 0, this::passTime, () -> false);
  private long seconds;
  private long secondsPerWrite;
  private long spareBytes = 1;
  private NodeStore store = restart();
  private Fence fence = Fence.INITIAL;

  private boolean passTime() {
    seconds += secondsPerWrite;
    return false;
  }

  private NodeStore restart() {
    files.kill();
    var clock =
        new SystemClock() {
          @Override
          public long nanoTime() {
            return seconds * 1_000_000_000;
          }
        };
    return new NodeStore(
        files,
        SimulatedStore.DIRECTORY,
        new NodeStore.Environment(
            Runnable::run, workload -> Runnable::run, Long.MAX_VALUE, () -> spareBytes, clock));
  }

  private Replica replica() {
    return store.replica("g", PeerId.of("p1"));
  }

  private void delete() {
    var batch = Mutations.builder().put(KEY, KEY).delete(KEY).build();
    fence = fence.after(batch);
    var run = replica().attach();
    run.enqueue(fence, batch);
    run.flush();
  }

  /** A compaction takes a second. */
  private boolean compacts() {
    var before = replica().files().tables();
    secondsPerWrite = 1;
    store.reclaimSpace();
    secondsPerWrite = 0;
    return !replica().files().tables().equals(before);
  }

  @Test
  @DisplayName("compactions after deletions take 1 % of the time")
  void pauses() {
    delete();
    assertThat(compacts()).isTrue();
    delete();

    seconds += 99;
    assertThat(compacts()).isFalse();
    seconds++;
    assertThat(compacts()).isTrue();
  }

  @Test
  @DisplayName(
      "a compaction waits for a checkpoint, beside which it would take space and free none")
  void besideCheckpoint() {
    delete();
    var checkpoint = replica().createCheckpoint(Checkpoint.Purpose.COPY);
    spareBytes = -1;
    assertThat(compacts()).isFalse();

    replica().deleteCheckpoint(checkpoint.id());

    assertThat(compacts()).isTrue();
  }

  @Test
  @DisplayName("on a nearly full disk nothing waits, and deletions from before a restart count too")
  void urgent() {
    delete();
    store = restart();
    assertThat(compacts()).isFalse();

    spareBytes = -1;

    assertThat(compacts()).isTrue();
    delete();
    assertThat(compacts()).isTrue();
    assertThat(compacts()).isFalse();
  }
}
