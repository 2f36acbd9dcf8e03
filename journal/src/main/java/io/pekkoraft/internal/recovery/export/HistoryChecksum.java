package io.pekkoraft.internal.recovery.export;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A checksum of which entities, events and durable states an export contains, and of their sequence
 * numbers, offsets and timestamps.
 *
 * <p>The {@link LineOrigin} of a line shows whether that line was edited, but it cannot show that a
 * line was removed. For example, an operator may remove all lines of one customer. If the import
 * did not notice this, it would import the views, which still contain the customer's rows. The
 * export therefore writes this checksum into its last line, and the import computes it again.
 *
 * <p>The checksum does not depend on the order of the lines. It ignores lines without an origin,
 * because the operator has added those. This class is not thread-safe.
 */
public final class HistoryChecksum {
  private long sum;
  private boolean isExpected;

  /** Adds a line to the checksum, if the line is an exported entity, event or durable state. */
  public void add(ExportLine line) {
    switch (line) {
      // The highest sequence number is left out, because an operator may append events.
      case ExportLine.Entity it -> add(it.origin(), it.offset(), it.deletedTo(), it.erasedAt());
      case ExportLine.Event it ->
          add(it.origin(), it.offset(), it.sequenceNr(), millis(it.timestamp()));
      case ExportLine.State it ->
          add(it.origin(), it.offset(), it.revision(), millis(it.timestamp()));
      default -> {}
    }
  }

  private void add(Optional<LineOrigin> origin, long... fields) {
    if (origin.isPresent()) {
      var bytes = ByteBuffer.allocate(fields.length * Long.BYTES);
      bytes.asLongBuffer().put(fields);
      var checksum = new CRC32C();
      checksum.update(bytes);
      sum += checksum.getValue();
      isExpected |= origin.get().checksum().isPresent();
    }
  }

  private static long millis(Optional<Instant> timestamp) {
    return timestamp.map(Instant::toEpochMilli).orElse(0L);
  }

  /** Returns the checksum of the lines that have been added, as 16 hexadecimal digits. */
  String value() {
    return HexFormat.of().toHexDigits(sum);
  }

  /**
   * Returns true if the lines that have been added match the checksum in the last line of the file.
   * That line may lack a checksum only if the origins of all lines lack one too, as they do in an
   * export of version 0.3.0 or earlier. Otherwise, the operator has replaced the last line.
   */
  public boolean matches(ExportLine.End end) {
    return end.origin().map(value()::equals).orElse(!isExpected);
  }
}
