package io.pekkoraft.internal.core.raft.rules.session;

import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;

/** Builds a {@link SerialNumber}: {@code serial(session, 2).lowestUnanswered(1)}. */
public record SerialNumberBuilder(SessionId session, long sequence) {
  public static SerialNumberBuilder serial(SessionId session, long sequence) {
    return new SerialNumberBuilder(session, sequence);
  }

  public SerialNumber lowestUnanswered(long lowestUnanswered) {
    return new SerialNumber(session, sequence, lowestUnanswered);
  }
}
