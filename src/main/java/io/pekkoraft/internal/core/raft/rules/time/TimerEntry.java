package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.nio.ByteBuffer;

/**
 * The log entry that fires a timer. Commands that the leader has not applied yet may cancel or
 * restart the timer, so the entry also names the start that it means.
 *
 * <p>The payload is {@code startedAt} in 8 bytes, and the name in UTF-16, which preserves every
 * string.
 */
public record TimerEntry(String name, LogIndex startedAt) {
  LogEntry toLogEntry(Term term) {
    var payload = ByteBuffer.allocate(Long.BYTES + Character.BYTES * name.length());
    payload.putLong(startedAt.value()).asCharBuffer().put(name);
    return new LogEntry(term, LogEntry.Kind.TIMER, Bytes.wrap(payload.array()));
  }

  /** Decodes an entry of the kind {@code TIMER}. */
  public static TimerEntry of(LogEntry entry) {
    var payload = entry.payload().buffer();
    var startedAt = LogIndex.of(payload.getLong());
    return new TimerEntry(payload.asCharBuffer().toString(), startedAt);
  }
}
