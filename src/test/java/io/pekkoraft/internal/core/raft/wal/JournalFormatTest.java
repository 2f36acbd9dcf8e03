package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.serialized;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.raft.wal.PayloadSerializer.SerializedPayload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class JournalFormatTest {
  @Test
  @DisplayName("the binary format of records is unchanged")
  void recordFormat() {
    var event =
        new WalEvent(
            "order-1",
            42,
            1_700_000_000_000L,
            "w-1",
            "adapter",
            new SerializedPayload(17, "Placed", new byte[] {1, 2, 3}),
            Optional.of(new SerializedPayload(20, "", new byte[] {9})));

    assertThat(hex(RecordFormat.event(event).bytes()))
        .isEqualTo(
            "00000047" // size
                + "bc05a3db" // checksum
                + "00" // an event
                + "00076f726465722d31" // persistence id
                + "000000000000002a" // sequence number
                + "0000018bcfe56800" // timestamp
                + "0003772d31" // writer
                + "000761646170746572" // adapter manifest
                + "00000011" // serializer id
                + "0006506c61636564" // manifest
                + "00000003" // length
                + "010203"
                + "01" // with metadata
                + "00000014" // serializer id
                + "0000" // manifest
                + "00000001" // length
                + "09");
    assertThat(hex(RecordFormat.rejected("a", 2).bytes()))
        .isEqualTo("0000000c" + "ff97a244" + "01" + "000161" + "0000000000000002");
    assertThat(hex(RecordFormat.deletion("a", 2).bytes()))
        .isEqualTo("0000000c" + "ac05de14" + "02" + "000161" + "0000000000000002");
  }

  @Test
  @DisplayName("the binary format of segment and batch headers is unchanged")
  void headerFormat() {
    assertThat(hex(new WalSegment.Header(1, 2, 3).encode()))
        .isEqualTo(
            "504b524146540002" // format
                + "0000000000000001" // journal id
                + "0000000000000002" // segment number
                + "0000000000000003" // position of the first byte
                + "bd5a6e1a" // checksum
                + "00000000");
    List<LogRecord> records = List.of(RecordFormat.rejected("a", 2));
    assertThat(
            hex(
                BatchFormat.header(
                    new WalSegment.Header(1, 1, 0), 2, records.get(0).size(), records)))
        .isEqualTo(
            "0000000000000002" // position in the log
                + "00000014" // size of the records
                + "4a38624f"); // checksum
  }

  @Test
  @DisplayName("a decoded event equals the event that was encoded")
  void roundTrip() {
    var written =
        new WalEvent(
            "order-1", 42, 5, "w", "m", serialized("event"), Optional.of(serialized("meta")));

    var record = RecordFormat.read(RecordFormat.event(written).bytes().slice());

    assertThat(record.kind()).isEqualTo(LogRecord.Kind.EVENT);
    assertThat(RecordFormat.decodeEvent(record)).usingRecursiveComparison().isEqualTo(written);
  }

  @Test
  @DisplayName("a record shares the tail of its event, and is stored like a record without a tail")
  void sharedTail() {
    var content = new byte[] {0, 1, 2, 3, 4, 0};
    var whole = new SerializedPayload(17, "m", new byte[] {1, 2, 3, 4});
    var split = new SerializedPayload(17, "m", new byte[] {1}, ByteBuffer.wrap(content, 2, 3));
    var expected = RecordFormat.event(new WalEvent("a", 1, 5, "w", "", whole, Optional.of(whole)));

    var record = RecordFormat.event(new WalEvent("a", 1, 5, "w", "", split, Optional.of(split)));

    assertThat(record.parts()).anyMatch(part -> part.array() == content);
    assertThat(record.bytes()).isEqualTo(expected.bytes());
    var segment = new WalSegment.Header(1, 1, 0);
    assertThat(BatchFormat.header(segment, 2, record.size(), List.of(record)))
        .isEqualTo(
            BatchFormat.header(
                segment, 2, expected.size(), List.of(RecordFormat.read(expected.bytes()))));
  }

  @Test
  @DisplayName("every flipped bit and every truncation of a record is detected")
  void damagedRecord() {
    byte[] good = bytes(event("order-1", 42).bytes());
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = flipped(good, bit);
      assertThatThrownBy(() -> RecordFormat.read(ByteBuffer.wrap(bad)))
          .isInstanceOf(WalException.Damaged.class);
    }
    for (int length = 0; length < good.length; length++) {
      byte[] truncated = Arrays.copyOf(good, length);
      assertThatThrownBy(() -> RecordFormat.read(ByteBuffer.wrap(truncated)))
          .isInstanceOf(WalException.Damaged.class);
    }
  }

  @Test
  @DisplayName("each flipped bit in a segment's header is detected")
  void damagedHeader() {
    var header = new WalSegment.Header(1, 2, 3);
    byte[] good = bytes(header.encode());
    assertThat(WalSegment.Header.decode(ByteBuffer.wrap(good))).contains(header);
    for (int bit = 0; bit < WalSegment.HEADER_BYTES * 8; bit++) {
      assertThat(WalSegment.Header.decode(ByteBuffer.wrap(flipped(good, bit)))).isEmpty();
    }
  }

  @Test
  @DisplayName("an id with half of a surrogate pair is refused, because it would become another id")
  void halfOfSurrogatePair() {
    var id = "ann" + Character.toString(0x1F600);
    assertThat(RecordFormat.read(event(id, 1).bytes()).persistenceId()).isEqualTo(id);
    assertThatThrownBy(() -> event(id.substring(0, 4), 1))
        .hasMessageContaining("half of a surrogate pair");
  }

  private static byte[] flipped(byte[] good, int bit) {
    byte[] bad = good.clone();
    bad[bit / 8] ^= (byte) (1 << bit % 8);
    return bad;
  }

  private static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.slice().get(bytes);
    return bytes;
  }

  private static String hex(ByteBuffer buffer) {
    return HexFormat.of().formatHex(bytes(buffer));
  }
}
