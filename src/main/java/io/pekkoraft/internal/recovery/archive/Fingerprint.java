package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A summary of all keys and values of a group, which the {@link Drill} compares. It has two
 * different CRCs, which the processor computes in hardware. Not thread-safe.
 */
final class Fingerprint {

  private final CRC32 low = new CRC32();
  private final CRC32C high = new CRC32C();
  private long keys;

  /** Adds the next keys. The result does not depend on where a page ends. */
  void add(Mutations puts) {
    var bytes = puts.bytes();
    low.update(bytes.array(), bytes.offset(), bytes.size());
    high.update(bytes.array(), bytes.offset(), bytes.size());
    keys += puts.count();
  }

  /** How the group differs from that of the running store; empty if it does not. */
  Optional<String> differenceFrom(Fingerprint store) {
    if (keys != store.keys) {
      return Optional.of(keys < store.keys ? "lacks keys" : "has further keys");
    }
    var isEqual =
        low.getValue() == store.low.getValue() && high.getValue() == store.high.getValue();
    return isEqual ? Optional.empty() : Optional.of("has other keys or values");
  }
}
