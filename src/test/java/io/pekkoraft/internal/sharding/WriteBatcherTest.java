package io.pekkoraft.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class WriteBatcherTest {
  /** The requests of each proposed batch. A request is the id of its entity. */
  private final List<List<String>> proposed = new ArrayList<>();

  private WriteBatcher<String> batcher = batcher(128 * 1024);

  private WriteBatcher<String> batcher(int maxCommandBytes) {
    return new WriteBatcher<>(
        maxCommandBytes,
        (writes, requests) -> {
          assertThat(writes).map(Write::entityId).isEqualTo(requests);
          proposed.add(requests);
        });
  }

  private void add(String id, int bytes) {
    batcher.add(
        new Persist(id, EntityVersion.NONE, new WriterEpoch(1), List.of(new byte[bytes])), id);
  }

  @Test
  @DisplayName("writes wait for the flush, and are proposed once and in order")
  void collectsUntilFlush() {
    add("a", 1);
    add("b", 1);
    assertThat(proposed).isEmpty();
    batcher.flush();
    batcher.flush();
    assertThat(proposed).containsExactly(List.of("a", "b"));
  }

  @Test
  @DisplayName(
      "writes are split into batches within max-command-size, and a larger write is proposed alone")
  void limitsBytes() {
    batcher = batcher(1000);
    add("a", 400);
    add("b", 400);
    add("c", 400);
    add("too large", 1000);
    add("d", 1);
    batcher.flush();
    assertThat(proposed)
        .containsExactly(List.of("a", "b"), List.of("c"), List.of("too large"), List.of("d"));
  }

  @Test
  @DisplayName("a batch is limited to MAX_BYTES, even if max-command-size is much larger")
  void staysSmall() {
    add("a", WriteBatcher.MAX_BYTES / 3);
    add("b", WriteBatcher.MAX_BYTES / 3);
    add("c", WriteBatcher.MAX_BYTES / 3);
    batcher.flush();
    assertThat(proposed).containsExactly(List.of("a", "b"), List.of("c"));
  }
}
