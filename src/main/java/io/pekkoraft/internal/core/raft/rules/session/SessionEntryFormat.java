package io.pekkoraft.internal.core.raft.rules.session;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * Encodes and decodes a {@link SessionEntry} as the payload of a log entry. Such an entry belongs
 * to a client session, which ensures that a retried command takes effect at most once (thesis
 * §6.3). The same binary format is used on disk and between nodes, and every change to it requires
 * a new format version.
 *
 * <p>In the layout below, the number after a field's name is the size of the field in bytes.
 *
 * <pre>
 *   OPEN_SESSION     version:1 session:8
 *                    expire-after:8 max-sessions:4 max-total-reply-size:8 max-in-flight:4
 *   SESSION_COMMAND  version:1 session:8 sequence:8 lowest-unanswered:8 command
 *   KEEP_ALIVE       version:1 session:8 lowest-unanswered:8
 *   CLOSE_SESSION    version:1 session:8
 * </pre>
 *
 * {@code session} is the session's ID, and {@code sequence} is the command's number within the
 * session. {@code lowest-unanswered} is the lowest such number for which the client may still need
 * a reply. {@code command} fills the rest of the payload.
 *
 * <p>The last four fields of {@code OPEN_SESSION} are the limits for all sessions: the milliseconds
 * after which an idle session expires, the number of sessions, the total bytes of the replies that
 * are cached for retries, and the number of commands that one session may have in flight.
 */
final class SessionEntryFormat {
  private static final byte VERSION = 2;
  private static final int HEADER_BYTES = 1;
  private static final int LIMITS_BYTES = 8 + 4 + 8 + 4;

  private SessionEntryFormat() {}

  static LogEntry.Kind kindOf(SessionEntry entry) {
    return switch (entry) {
      case SessionEntry.Open _ -> LogEntry.Kind.OPEN_SESSION;
      case SessionEntry.Command _ -> LogEntry.Kind.SESSION_COMMAND;
      case SessionEntry.KeepAlive _ -> LogEntry.Kind.KEEP_ALIVE;
      case SessionEntry.Close _ -> LogEntry.Kind.CLOSE_SESSION;
    };
  }

  static Bytes encode(SessionEntry entry) {
    return switch (entry) {
      case SessionEntry.Open open -> {
        var limits = open.limits();
        yield Bytes.wrap(
            allocateWithHeader(Long.BYTES + LIMITS_BYTES)
                .putLong(open.session().value())
                .putLong(limits.expireAfterMillis())
                .putInt(limits.maxSessions())
                .putLong(limits.maxTotalReplyBytes())
                .putInt(limits.maxInFlight())
                .array());
      }
      case SessionEntry.Command command -> {
        var number = command.number();
        yield Bytes.wrap(
            allocateWithHeader(3 * Long.BYTES + command.command().size())
                .putLong(number.session().value())
                .putLong(number.sequence())
                .putLong(number.lowestUnanswered())
                .put(command.command().buffer())
                .array());
      }
      case SessionEntry.KeepAlive keepAlive ->
          Bytes.wrap(
              allocateWithHeader(2 * Long.BYTES)
                  .putLong(keepAlive.session().value())
                  .putLong(keepAlive.lowestUnanswered())
                  .array());
      case SessionEntry.Close close ->
          Bytes.wrap(allocateWithHeader(Long.BYTES).putLong(close.session().value()).array());
    };
  }

  private static ByteBuffer allocateWithHeader(int bodyBytes) {
    return ByteBuffer.allocate(HEADER_BYTES + bodyBytes).put(VERSION);
  }

  static SessionEntry decode(LogEntry.Kind kind, Bytes payload) {
    var in = payload.buffer();
    try {
      var version = in.get();
      if (version != VERSION) {
        throw malformed(
            kind,
            "has the format version "
                + version
                + ", but this peer supports only "
                + VERSION
                + ". If a newer version of Pekko Raft wrote it, run this peer with that version");
      }
      var entry = read(kind, payload, in);
      if (in.hasRemaining()) {
        throw malformed(kind, "is followed by " + in.remaining() + " unexpected bytes");
      }
      return entry;
    } catch (BufferUnderflowException e) {
      throw malformed(kind, "is truncated: it has only " + payload.size() + " bytes");
    }
  }

  private static SessionEntry read(LogEntry.Kind kind, Bytes payload, ByteBuffer in) {
    return switch (kind) {
      case OPEN_SESSION ->
          new SessionEntry.Open(
              SessionId.of(in.getLong()),
              new StoredLimits(in.getLong(), in.getInt(), in.getLong(), in.getInt())
                  .validated(problem -> malformed(kind, problem)));
      case SESSION_COMMAND -> {
        var session = SessionId.of(in.getLong());
        var number = new SerialNumber(session, in.getLong(), in.getLong());
        yield new SessionEntry.Command(number, remainingBytes(payload, in));
      }
      case KEEP_ALIVE -> new SessionEntry.KeepAlive(SessionId.of(in.getLong()), in.getLong());
      case CLOSE_SESSION -> new SessionEntry.Close(SessionId.of(in.getLong()));
      default -> throw malformed(kind, "is not about a session");
    };
  }

  private static Bytes remainingBytes(Bytes payload, ByteBuffer in) {
    var remainingBytes =
        new Bytes(payload.array(), payload.offset() + in.position(), in.remaining());
    in.position(in.limit());
    return remainingBytes;
  }

  private static IllegalArgumentException malformed(LogEntry.Kind kind, String problem) {
    return new IllegalArgumentException("An entry of kind " + kind + " " + problem + ".");
  }
}
