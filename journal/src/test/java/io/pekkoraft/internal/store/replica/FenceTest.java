package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FenceTest {
  private static Batch batch(long epoch, long number, int key) {
    return new Batch(epoch, number, Mutations.builder().delete(new byte[] {(byte) key}).build());
  }

  @Test
  @DisplayName("only the next batch of the current epoch is accepted")
  void accepts() {
    var fence = Fence.INITIAL.claimed().after(batch(1, 1, 0)).claimed();

    assertThat(
            Stream.of(
                    batch(1, 2, 0), batch(2, 1, 0), batch(2, 2, 0), batch(2, 3, 0), batch(3, 2, 0))
                .filter(fence::accepts))
        .containsExactly(batch(2, 2, 0));
  }

  @Test
  @DisplayName("a deposed writer can learn which of its batches were accepted, for 8 epochs")
  void outcomes() {
    var fence = Fence.INITIAL.claimed().after(batch(1, 1, 0));
    for (var epoch = 2; epoch <= 9; epoch++) {
      fence = fence.claimed().after(batch(epoch, epoch, 0));

      assertThat(fence.contains(1, 1)).isTrue();
      assertThat(fence.contains(1, 2)).isFalse();
    }
    assertThat(fence.claimed().lastBatchOf(1)).isEmpty();
    assertThat(fence.lastBatchOf(10)).isEmpty();
    assertThat(Fence.decode(ByteBuffer.wrap(fence.encode()))).isEqualTo(fence);
  }

  @Test
  @DisplayName("the digest depends on the content and the order of all batches")
  void digest() {
    assertThat(
            Stream.of(List.of(1, 2), List.of(2, 1), List.of(3, 2))
                .map(keys ->
                    Fence.INITIAL
                        .after(batch(0, 1, keys.get(0)))
                        .after(batch(0, 2, keys.get(1)))
                        .digest()))
        .doesNotHaveDuplicates();
  }

  @Test
  @DisplayName("mutations that are cut short are refused before a replica applies them")
  void malformed() {
    var whole = Mutations.builder().put(new byte[2], new byte[3]).build().requireWellFormed();
    for (var size = 1; size < whole.size(); size++) {
      assertThatThrownBy(
              new Mutations(new Bytes(whole.bytes().array(), 0, size))::requireWellFormed)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
