package io.pekkoraft.tool.migration.cassandra;

import com.datastax.oss.driver.api.core.uuid.Uuids;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.UUID;
import java.util.zip.CRC32;

/**
 * An offset of pekko-persistence-cassandra, as two numbers that sort as Cassandra sorts it.
 *
 * @param ticks of 100 ns. Below the millisecond, the driver counts the UUIDs of its JVM instead
 * @param node begins with two fixed bits, and then random ones that tell the JVMs apart
 */
record TimeUuid(long ticks, long node) {
  private static final int TICKS_PER_MILLI = 10_000;
  private static final long TICKS_AT_2010 =
      Uuids.startOf(Instant.parse("2010-01-01T00:00:00Z").toEpochMilli()).timestamp();

  /** Cassandra compares each byte with its sign. */
  private static final long LOWER_SIGN_BITS = 0x0080_8080_8080_8080L;

  private static final int NODE_BITS = 5;
  private static final int OFFSETS_PER_MILLI = 4096;

  /** In 2078, which leaves room below 2^53 for the events of a clock that was further ahead. */
  private static final long MAX_MILLIS = 63L << 35;

  static TimeUuid of(UUID uuid) {
    return new TimeUuid(uuid.timestamp(), uuid.getLeastSignificantBits() ^ LOWER_SIGN_BITS);
  }

  /**
   * A time before the plugin existed, which few other ids have. It is late enough that {@code
   * Renumbering} replaces its offset, which a projection may hold.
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
   * The new offset of an event, given that of the event before it in time.
   *
   * <p>If events were simply counted, each deletion would change all later offsets, and the next
   * run would copy everything again. So the offset consists of the millisecond, the counter and a
   * few bits of the node. It depends on the previous one only if that has taken its place.
   */
  long offsetAfter(long previous) {
    var millis = Math.min((ticks - TICKS_AT_2010) / TICKS_PER_MILLI, MAX_MILLIS);
    var counter = ticks % TICKS_PER_MILLI;
    var place = (counter << NODE_BITS) + (node << 2 >>> (Long.SIZE - NODE_BITS));
    return Math.max(
        previous + 1, millis * OFFSETS_PER_MILLI + Math.min(place, OFFSETS_PER_MILLI - 1));
  }
}
