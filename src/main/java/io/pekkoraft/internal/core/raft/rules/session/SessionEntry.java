package io.pekkoraft.internal.core.raft.rules.session;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.Objects;

/**
 * The decoded content of a log entry that opens, uses, keeps alive or closes a client session. A
 * session ensures that a command takes effect at most once, even if the client retries it (thesis
 * §6.3). Every peer applies these entries to its {@link SessionTable}.
 */
public sealed interface SessionEntry {
  /**
   * Opens a session and sets the limits for all sessions.
   *
   * @param limits the limits from the leader's settings
   */
  record Open(SessionId session, SessionLimits limits) implements SessionEntry {
    public Open {
      Objects.requireNonNull(session, "session must not be null");
      Objects.requireNonNull(limits, "limits must not be null");
    }
  }

  /**
   * A command for the state machine that is sent within a session.
   *
   * @param number identifies the command by its session and sequence number, so that a retry can be
   *     recognized
   * @param command the command as serialized by the application's serializer
   */
  record Command(SerialNumber number, Bytes command) implements SessionEntry {
    public Command {
      Objects.requireNonNull(number, "number must not be null");
      Objects.requireNonNull(command, "command must not be null");
    }
  }

  /**
   * Prevents a session from expiring while its client sends no commands.
   *
   * @param lowestUnanswered the lowest sequence number whose reply the client still needs. The
   *     cached replies with lower numbers are discarded
   */
  record KeepAlive(SessionId session, long lowestUnanswered) implements SessionEntry {
    public KeepAlive {
      Objects.requireNonNull(session, "session must not be null");
      // The object is created only because its constructor checks the range of lowestUnanswered.
      new SerialNumber(session, lowestUnanswered, lowestUnanswered);
    }
  }

  /** Closes a session. */
  record Close(SessionId session) implements SessionEntry {
    public Close {
      Objects.requireNonNull(session, "session must not be null");
    }
  }

  /** Encodes this entry as a log entry of {@code term}. */
  default LogEntry toLogEntry(Term term) {
    return new LogEntry(term, SessionEntryFormat.kindOf(this), SessionEntryFormat.encode(this));
  }

  /**
   * Decodes an entry that {@link #toLogEntry} has created. The command's bytes are not copied.
   *
   * @throws IllegalArgumentException when the payload does not match the kind of the entry
   */
  static SessionEntry of(LogEntry entry) {
    return SessionEntryFormat.decode(entry.kind(), entry.payload());
  }
}
