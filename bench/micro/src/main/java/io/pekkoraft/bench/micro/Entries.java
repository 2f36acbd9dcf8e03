package io.pekkoraft.bench.micro;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Collections;

/** The entries that all benchmarks use: commands of 256 bytes of one term. */
final class Entries {
  static final Term TERM = Term.of(7);
  private static final int PAYLOAD_BYTES = 256;

  private Entries() {}

  static EntryBatch batch(int size) {
    var entry = LogEntry.command(TERM, Bytes.wrap(new byte[PAYLOAD_BYTES]));
    return EntryBatch.pack(Collections.nCopies(size, entry));
  }
}
