package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The log entry that fires a timer. Commands that the leader has not applied yet may cancel or
 * restart the timer, so the entry also names the start that it means.
 *
 * <p>Each peer has serialized the timer's command itself, and the copies can differ. For example,
 * {@code Set.of("a", "b")} has another order in each JVM, so a handler that iterates over that set
 * would make the replicas differ. The entry therefore contains the leader's copy, which all peers
 * apply.
 *
 * <pre>
 *   with a command     startedAt with the highest bit set (8 bytes), length of the name (4 bytes),
 *                      name, command
 *   without a command  startedAt (8 bytes), name
 * </pre>
 *
 * <p>The name is in UTF-16, which preserves every string. An entry has no command if version 0.3.0
 * wrote it, or if the command is too large for an entry. Each peer then applies its own copy.
 */
public record TimerEntry(String name, LogIndex startedAt) {
  private static final long HAS_COMMAND = Long.MIN_VALUE;
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

  LogEntry toLogEntry(Term term, Bytes command) {
    var payload =
        ByteBuffer.allocate(HEADER_BYTES + Character.BYTES * name.length() + command.size());
    payload.putLong(startedAt.value() | HAS_COMMAND).putInt(name.length());
    payload.asCharBuffer().put(name);
    payload.position(payload.limit() - command.size()).put(command.buffer());
    return new LogEntry(term, LogEntry.Kind.TIMER, Bytes.wrap(payload.array()));
  }

  LogEntry toLogEntryWithoutCommand(Term term) {
    var payload = ByteBuffer.allocate(Long.BYTES + Character.BYTES * name.length());
    payload.putLong(startedAt.value()).asCharBuffer().put(name);
    return new LogEntry(term, LogEntry.Kind.TIMER, Bytes.wrap(payload.array()));
  }

  /** Decodes an entry of the kind {@code TIMER}. */
  public static TimerEntry of(LogEntry entry) {
    var payload = entry.payload().buffer();
    var start = payload.getLong();
    var length = (start & HAS_COMMAND) == 0 ? payload.remaining() / 2 : payload.getInt();
    var name = payload.asCharBuffer().limit(length).toString();
    return new TimerEntry(name, LogIndex.of(start & ~HAS_COMMAND));
  }

  /** The serialized command in an entry of the kind {@code TIMER}, if the entry has one. */
  public static Optional<Bytes> commandOf(LogEntry entry) {
    var bytes = entry.payload();
    var payload = bytes.buffer();
    if ((payload.getLong() & HAS_COMMAND) == 0) {
      return Optional.empty();
    }
    var skipped = HEADER_BYTES + Character.BYTES * payload.getInt();
    return Optional.of(new Bytes(bytes.array(), bytes.offset() + skipped, bytes.size() - skipped));
  }
}
