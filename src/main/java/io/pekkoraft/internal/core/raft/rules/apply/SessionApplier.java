package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.protocol.SessionId;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Applies the log entries of client sessions on behalf of the {@link Applier} (thesis §6.3).
 * Sessions prevent a command from taking effect twice when a client retries it. For each command,
 * the {@link SessionTable} decides whether this class passes the command to the state machine,
 * returns the cached reply, or returns an error.
 */
final class SessionApplier {
  private final Supplier<CommandCodec> codec;
  private SessionTable sessions = new SessionTable();

  SessionApplier(Supplier<CommandCodec> codec) {
    this.codec = codec;
  }

  SessionTable sessions() {
    return sessions;
  }

  void restore(SessionTable table) {
    sessions = table;
  }

  /**
   * Applies a session entry, which either contains a command or opens, keeps alive or closes a
   * session.
   *
   * @param nowMillis the time of the entry on the clock by which sessions expire; see {@link
   *     RuntimeState#sessionMillis}
   * @param applyCommand applies a serialized command to the state machine
   */
  Outcome apply(LogEntry entry, long nowMillis, Function<Bytes, Outcome> applyCommand) {
    var sessionEntry = decode(entry);
    if (sessionEntry instanceof SessionEntry.Command command) {
      return apply(command, nowMillis, applyCommand);
    }
    if (sessionEntry instanceof SessionEntry.Open open) {
      sessions.open(open.session(), open.limits(), nowMillis);
      return succeeded(open.session());
    }
    if (sessionEntry instanceof SessionEntry.KeepAlive keepAlive) {
      return sessions.keepAlive(keepAlive, nowMillis)
          ? succeeded(keepAlive.session())
          : failed(expired(keepAlive.session()));
    }
    var close = (SessionEntry.Close) sessionEntry;
    sessions.close(close.session(), nowMillis);
    return succeeded(close.session());
  }

  /**
   * Decodes a session entry, or throws {@code CannotApplyException} to stop the applier. An entry
   * that cannot be decoded must not be skipped, because another peer may have applied it, and the
   * states of the two peers would diverge.
   */
  private static SessionEntry decode(LogEntry entry) {
    try {
      return SessionEntry.of(entry);
    } catch (IllegalArgumentException e) {
      throw new CannotApplyException("The session entry can't be decoded: " + e.getMessage(), e);
    }
  }

  private Outcome apply(
      SessionEntry.Command command, long nowMillis, Function<Bytes, Outcome> applyCommand) {
    var number = command.number();
    var decision = sessions.decide(number, nowMillis);
    return switch (decision.kind()) {
      case APPLY -> {
        Outcome outcome;
        Bytes reply;
        try {
          outcome = applyCommand.apply(command.command());
          reply = CachedReply.of(outcome, codec.get());
        } catch (CannotApplyException e) {
          sessions.notApplied();
          throw e;
        }
        sessions.applied(number, reply);
        yield CachedReply.firstOutcome(outcome, reply, codec.get());
      }
      case ALREADY_APPLIED -> CachedReply.outcome(decision.reply(), codec.get());
      case REPLY_DISCARDED ->
          failed(
              new OutcomeUnknown(
                  "Command "
                      + number
                      + " was not applied now, because its client no longer waits for the reply."
                      + " An earlier copy of the command may have been applied."));
      case TOO_FAR_AHEAD ->
          failed(
              new Overloaded(
                  "Session "
                      + number.session()
                      + " has more commands in flight than the limit ("
                      + sessions.limits().maxInFlight()
                      + "). Send the command again when the session has fewer commands in"
                      + " flight."));
      case OUT_OF_ORDER ->
          failed(
              new Overloaded(
                  "Command "
                      + number
                      + " was not applied, because an earlier command of its session was lost or"
                      + " refused. Send it again after that command."));
      case EXPIRED -> failed(expired(number.session()));
    };
  }

  private static SessionExpired expired(SessionId session) {
    return new SessionExpired(
        "Session "
            + session
            + " has expired, was closed or never existed. A session expires when its client is"
            + " silent for 10 minutes, or when the group has more than 10000 sessions or a million"
            + " cached replies.");
  }

  private static Outcome succeeded(Object result) {
    return new Outcome(result, null);
  }

  private static Outcome failed(RaftException failure) {
    return new Outcome(null, failure);
  }
}
