package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.internal.common.util.EpochMicros;
import io.pekkoraft.internal.eventstore.Offsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Converts between instants and the offsets of the one order. */
final class Instants {
  private Instants() {}

  /** The highest offset of the instant's microsecond. */
  static long offsetAt(Instant time) {
    return Offsets.at(EpochMicros.of(time));
  }

  /** The last instant that has no offset above this one. */
  static Instant lastWithin(long offset) {
    return Instant.EPOCH.plus(Offsets.microsOf(offset + 1) - 1, ChronoUnit.MICROS);
  }
}
