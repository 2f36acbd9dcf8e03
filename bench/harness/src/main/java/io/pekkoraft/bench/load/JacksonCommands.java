package io.pekkoraft.bench.load;

import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Supplier;

/**
 * Gives a system that replicates bytes the serialization work of Pekko Raft: the caller writes a
 * record as CBOR, and each peer reads it. The first byte of a command identifies the record's type.
 */
public final class JacksonCommands {
  private static final int ADD = 1;
  private static final int PLACE = 2;
  private static final int SPARE_BYTES = 64;

  private static final CBORMapper MAPPER = new CBORMapper();
  private static final ObjectWriter WRITER = MAPPER.writer();
  private static final List<ObjectReader> READERS =
      List.of(MAPPER.readerFor(Add.class), MAPPER.readerFor(Place.class));

  @SuppressWarnings("ArrayRecordComponent") // Nothing changes or compares the array.
  record Add(byte[] content) {}

  record Place(Order order) {}

  private JacksonCommands() {}

  static Supplier<byte[]> of(Workload workload) {
    var payloads = new Payloads(workload);
    var capacity = workload.payloadBytes() + SPARE_BYTES;
    return workload.variant() == Workload.Variant.ORDER
        ? () -> write(PLACE, new Place(Order.random()), capacity)
        : () -> write(ADD, new Add(payloads.get()), capacity);
  }

  private static byte[] write(int type, Object command, int capacity) {
    var bytes = new ByteArrayOutputStream(capacity);
    bytes.write(type);
    try {
      WRITER.writeValue(bytes, command);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /** Reads a command whose first byte is not 0. */
  public static Object read(byte[] command) {
    try {
      return READERS.get(command[0] - ADD).readValue(command, 1, command.length - 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
