package io.pekkoraft.tool.migration.cassandra;

import com.datastax.oss.driver.api.core.uuid.Uuids;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.UUID;
import java.util.zip.CRC32;

/**
 * A time-based UUID, which pekko-persistence-cassandra uses as an offset. The UUID is represented
 * as two numbers that sort in the same order as the UUIDs do in Cassandra. An import from Cassandra
 * into this library's event store derives each event's new, numeric offset from these numbers.
 *
 * @param ticks the UUID's timestamp, in units of 100 ns. The part below one millisecond is not a
 *     time: the Cassandra driver uses it to count the UUIDs that its JVM generates within the
 *     millisecond
 * @param node the lower half of the UUID, adjusted for comparison as a {@code long}. It starts with
 *     two fixed bits, followed by random bits that distinguish the JVMs
 */
record TimeUuid(long ticks, long node) {
  private static final int TICKS_PER_MILLI = 10_000;
  private static final long TICKS_AT_2010 =
      Uuids.startOf(Instant.parse("2010-01-01T00:00:00Z").toEpochMilli()).timestamp();

  /**
   * The sign bits of the seven lower bytes of a {@code long}. Cassandra compares the lower half of
   * a time UUID as a sequence of signed bytes. With these bits flipped, comparing the values as
   * {@code long} gives the same order.
   */
  private static final long LOWER_SIGN_BITS = 0x0080_8080_8080_8080L;

  private static final int NODE_BITS = 5;
  private static final int OFFSETS_PER_MILLI = 4096;

  /**
   * The upper limit for the time component of a new offset, in milliseconds since 2010. It
   * corresponds to the year 2078. An event with a later time, which only a wrong clock produces,
   * receives an offset just after this limit. The limit leaves room for such events below 2^53. The
   * new offsets must stay below that value, because the event store reserves the higher offsets for
   * its own writes.
   */
  private static final long MAX_MILLIS = 63L << 35;

  static TimeUuid of(UUID uuid) {
    return new TimeUuid(uuid.timestamp(), uuid.getLeastSignificantBits() ^ LOWER_SIGN_BITS);
  }

  /**
   * Returns an artificial time at which the history of a persistence id starts. If the copied
   * history begins after deleted events, the import writes a placeholder event for them. The
   * placeholder needs an offset, which is derived from this time. The time is in 2010, before
   * pekko-persistence-cassandra existed. It is derived from a hash of the id, so few other ids have
   * the same time.
   *
   * <p>The time is at least 2^32 ms after the start of 2010, so that its offset is at least 2^44.
   * This matters if the event store is later copied into JDBC tables, which need small, consecutive
   * offsets. {@code OffsetRenumbering} assumes that an offset below 2^44 came from a database
   * sequence, and leaves it unchanged. It gives all other offsets consecutive numbers after the
   * highest unchanged one. If a projection has stored a placeholder's offset, a value just below
   * 2^44 would therefore make all new numbers very large.
   */
  static TimeUuid beforeEventsOf(String id) {
    var hash = new CRC32();
    hash.update(id.getBytes(StandardCharsets.UTF_8));
    return new TimeUuid(TICKS_AT_2010 + ((1L << 32) + hash.getValue()) * TICKS_PER_MILLI, 0);
  }

  boolean isAfter(TimeUuid other) {
    return ticks == other.ticks ? node > other.node : ticks > other.ticks;
  }

  /**
   * Returns the new offset of the event with this time UUID.
   *
   * <p>An import may run several times while the old application is still working, and each run
   * copies again the events whose offsets have changed. If events were simply numbered
   * consecutively, deleting an event in Cassandra would change all later offsets, and the next run
   * would copy everything again. The offset is therefore derived from the UUID: it consists of the
   * millisecond, the driver's counter within the millisecond, and a few bits of {@code node}. If
   * the derived value is not greater than {@code previous}, the result is {@code previous + 1}
   * instead.
   *
   * @param previous the new offset of the preceding event in time order
   */
  long offsetAfter(long previous) {
    var millis = Math.min((ticks - TICKS_AT_2010) / TICKS_PER_MILLI, MAX_MILLIS);
    var counter = ticks % TICKS_PER_MILLI;
    var place = (counter << NODE_BITS) + (node << 2 >>> (Long.SIZE - NODE_BITS));
    return Math.max(
        previous + 1, millis * OFFSETS_PER_MILLI + Math.min(place, OFFSETS_PER_MILLI - 1));
  }
}
