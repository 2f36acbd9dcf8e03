package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The content of the log entry that fires a {@link Timer}, which a state machine has started in
 * order to have a command applied later. When the leader appends this entry, the log may already
 * contain unapplied commands that will cancel or restart the timer. The entry must then have no
 * effect. The entry therefore identifies the timer both by its name and by {@code startedAt}, the
 * log index of the command that started the timer.
 *
 * <p>Each peer serializes the timer's command itself when the timer starts, and these copies can
 * differ. For example, {@code Set.of("a", "b")} can have a different order in each JVM, so a
 * command handler that iterates over that set would make the replicas diverge. The entry therefore
 * contains the leader's copy of the command, which all peers apply. The entry's payload has one of
 * two formats:
 *
 * <pre>
 *   with a command     startedAt with the highest bit set (8 bytes), length of the name (4 bytes),
 *                      name, command
 *   without a command  startedAt (8 bytes), name
 * </pre>
 *
 * The name is encoded in UTF-16, which can represent every Java string. An entry has no command if
 * version 0.3.0 of this library wrote it, or if the command is too large for an entry. Each peer
 * then applies its own copy of the command.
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

  /**
   * Returns the serialized command in an entry of the kind {@code TIMER}, or empty if the entry was
   * written without its command.
   */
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
