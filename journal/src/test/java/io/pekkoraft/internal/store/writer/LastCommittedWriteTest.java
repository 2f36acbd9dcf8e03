package io.pekkoraft.internal.store.writer;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link LastCommittedWrite} determines which batches in a peer's log are certainly
 * committed. The batches come from a real {@link BatchPipeline}, because the rule relies on the
 * pipeline's limit on batches in flight.
 */
class LastCommittedWriteTest {
  private static final Mutations STEP = Mutations.builder().put(new byte[1], new byte[600]).build();

  private final List<Batch> log = new ArrayList<>();

  private static Fence fence(long epoch, long lastBatch) {
    return new Fence(epoch, lastBatch, 0, List.of());
  }

  /** Lets a writer propose as many batches as it may, while only its first ones commit. */
  private void write(Fence claimed, int commits) {
    var pipeline = new BatchPipeline<String>(claimed, 1000);
    for (var i = 0; i < 20; i++) {
      pipeline.addStep(STEP);
    }
    pipeline.send(log::add);
    for (var i = 1; i <= commits; i++) {
      pipeline.takeCommitted(fence(claimed.epoch(), claimed.lastBatch() + i));
      pipeline.send(log::add);
    }
  }

  @Test
  @DisplayName("without a commit index, the later batches of a writer show which are committed")
  void provenByLaterBatches() {
    write(fence(1, 0), 3);

    assertThat(LastCommittedWrite.countCommitted(log, 0)).isEqualTo(3);
  }

  @Test
  @DisplayName("the commit index counts if it covers more batches")
  void commitIndex() {
    write(fence(1, 0), 3);

    assertThat(LastCommittedWrite.countCommitted(log, 5)).isEqualTo(5);
  }

  @Test
  @DisplayName("the numbers of another writer's batches prove no commit")
  void otherEpoch() {
    write(fence(1, 0), 0);
    write(fence(2, 9), 0);

    assertThat(LastCommittedWrite.countCommitted(log, 0)).isZero();
  }
}
