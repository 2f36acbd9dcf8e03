package io.pekkoraft.internal.core.raft.rules.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EntryBatchTest {
  private static final int KIND_OFFSET = Long.BYTES;
  private static final int SIZE_OFFSET = KIND_OFFSET + 1;

  private static final LogEntry A = LogEntry.command(Term.of(1), Bytes.wrap(new byte[] {1, 2, 3}));
  private static final LogEntry B = LogEntry.noOp(Term.of(2));
  private static final LogEntry C = LogEntry.command(Term.of(2), Bytes.wrap(new byte[] {4}));

  @Test
  @DisplayName("unpacking restores the entries of a batch without copying its bytes")
  void roundTrip() {
    var packed = EntryBatch.of(A, B, C).packed();
    var unpacked = EntryBatch.unpack(packed);

    assertThat(unpacked.entries()).containsExactly(A, B, C);
    assertThat(unpacked.packed()).isSameAs(packed);
    assertThat(unpacked.entries().get(0).payload().array()).isSameAs(packed.array());
  }

  @Test
  @DisplayName("an empty batch has no bytes")
  void empty() {
    assertThat(EntryBatch.pack(List.of()).packed()).isEqualTo(Bytes.EMPTY);
    assertThat(EntryBatch.unpack(Bytes.EMPTY)).isEqualTo(EntryBatch.EMPTY);
  }

  @Test
  @DisplayName("concatenated batches equal one batch of all their entries")
  void concatenation() {
    var all = EntryBatch.concat(List.of(EntryBatch.of(A), EntryBatch.of(B, C)));
    assertThat(all).isEqualTo(EntryBatch.of(A, B, C));
    assertThat(all.packed()).isEqualTo(EntryBatch.of(A, B, C).packed());
  }

  @Test
  @DisplayName("dropping the first entries of a batch does not copy its bytes")
  void drop() {
    var all = EntryBatch.of(A, B, C);

    assertThat(all.drop(0)).isSameAs(all);
    assertThat(all.drop(2)).isEqualTo(EntryBatch.of(C));
    assertThat(all.drop(2).packed().array()).isSameAs(all.packed().array());
    assertThat(all.drop(3)).isEqualTo(EntryBatch.EMPTY);
  }

  @Test
  @DisplayName("the binary format is unchanged: term, kind, size, payload")
  void layout() {
    var expected =
        ByteBuffer.allocate(16).putLong(1).put((byte) 1).putInt(3).put(new byte[] {1, 2, 3});
    assertThat(EntryBatch.of(A).packed()).isEqualTo(Bytes.wrap(expected.array()));
  }

  @Test
  @DisplayName("a batch that ends within an entry is rejected")
  void truncated() {
    var packed = EntryBatch.of(A, B, C).packed();
    var entryEnds = Set.of(A.packedSize(), A.packedSize() + B.packedSize());
    for (var length = 1; length < packed.size(); length++) {
      var truncated = new Bytes(packed.array(), 0, length);
      if (!entryEnds.contains(length)) {
        assertThatThrownBy(() -> EntryBatch.unpack(truncated))
            .isInstanceOf(IllegalArgumentException.class);
      }
    }
  }

  @Test
  @DisplayName("a batch with an entry of an unknown kind is rejected")
  void unknownKind() {
    var unknown = EntryBatch.of(A).packed();
    unknown.array()[KIND_OFFSET] = 77;
    assertThatThrownBy(() -> EntryBatch.unpack(unknown)).hasMessageContaining("unknown kind 77");
  }

  @Test
  @DisplayName("a batch with a negative payload size is rejected")
  void negativeSize() {
    var negative = EntryBatch.of(A).packed();
    ByteBuffer.wrap(negative.array()).putInt(SIZE_OFFSET, -1);
    assertThatThrownBy(() -> EntryBatch.unpack(negative)).hasMessageContaining("-1 bytes");
  }

  @Test
  @DisplayName("a batch whose terms decrease is rejected")
  void decreasingTerms() {
    var backwards = EntryBatch.pack(List.of(C, A)).packed();
    assertThatThrownBy(() -> EntryBatch.unpack(backwards)).hasMessageContaining("decrease");
  }

  @Test
  @DisplayName("a stamp takes 16 bytes, and only in the entries that have one")
  void stamps() {
    var stamped = C.withStamp(new EntryTimestamp(5, -1));
    var packed = EntryBatch.of(A, stamped, C).packed();

    assertThat(HexFormat.of().formatHex(EntryBatch.of(stamped).packed().toArray()))
        .isEqualTo(
            "0000000000000002" + "81" + "00000001" + "0000000000000005ffffffffffffffff" + "04");
    assertThat(EntryBatch.unpack(packed)).containsExactly(A, stamped, C);
    assertThat(EntryBatch.unpack(packed).lastStamp()).contains(stamped.stamp());
    assertThat(EntryBatch.unpack(packed).drop(2).lastStamp()).isEmpty();
    var withinStamp = new Bytes(packed.array(), 0, A.packedSize() + LogEntry.HEADER_BYTES + 8);
    assertThatThrownBy(() -> EntryBatch.unpack(withinStamp))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
