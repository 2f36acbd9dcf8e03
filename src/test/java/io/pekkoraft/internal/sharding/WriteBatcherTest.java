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
  private static final int MAX_COMMAND_BYTES = 10_000;

  /** The requests of each proposed batch. A request is the id of its entity. */
  private final List<List<String>> proposed = new ArrayList<>();

  private final WriteBatcher<String> batcher =
      new WriteBatcher<>(
          MAX_COMMAND_BYTES,
          (writes, requests) -> {
            assertThat(writes).map(Write::entityId).isEqualTo(requests);
            proposed.add(requests);
          });

  private void add(String id, int bytes) {
    batcher.add(
        new Persist(id, EntityVersion.NONE, new WriterEpoch(1), List.of(new byte[bytes])), id);
  }

  @Test
  @DisplayName("writes wait for the flush, and are proposed once and in order")
  void collects() {
    add("a", 1);
    add("b", 1);
    assertThat(proposed).isEmpty();
    batcher.flush();
    batcher.flush();
    assertThat(proposed).containsExactly(List.of("a", "b"));
  }

  @Test
  @DisplayName("a batch fits into a command, and a write that is too large is proposed alone")
  void limitsBytes() {
    add("a", 4000);
    add("b", 4000);
    add("c", 4000);
    add("too large", MAX_COMMAND_BYTES);
    add("d", 1);
    batcher.flush();
    assertThat(proposed)
        .containsExactly(List.of("a", "b"), List.of("c"), List.of("too large"), List.of("d"));
  }

  @Test
  @DisplayName("a batch has a limited number of writes")
  void limitsWrites() {
    for (var i = 0; i <= WriteBatcher.MAX_WRITES; i++) {
      add("a", 1);
    }
    batcher.flush();
    assertThat(proposed).map(List::size).containsExactly(WriteBatcher.MAX_WRITES, 1);
  }
}
