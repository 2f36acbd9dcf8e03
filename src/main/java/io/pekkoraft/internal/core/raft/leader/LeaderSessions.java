package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.protocol.ClientMessage.CloseSession;
import io.pekkoraft.protocol.ClientMessage.KeepAlive;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.SessionRequest;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * Converts the session requests of a leader's clients into log entries, and appends them through
 * {@link LeaderCommands}. A client session ensures that a retried command is applied only once
 * (thesis §6.3). A request opens a session, keeps it alive, closes it, or proposes a command within
 * it.
 */
public final class LeaderSessions {
  private final PeerContext context;
  private final PeerState state;
  private final LeaderCommands commands;

  public LeaderSessions(PeerContext context, PeerState state, LeaderCommands commands) {
    this.context = context;
    this.state = state;
    this.commands = commands;
  }

  /**
   * Appends the entry for a session request. The client normally receives a reply when the entry is
   * applied. It receives an error at once if the request is rejected.
   *
   * @param successor the target of the current leadership transfer; empty if no transfer is in
   *     progress
   */
  public void append(SessionRequest<?> request, Optional<PeerId> successor) {
    commands.append(
        request,
        request instanceof ProposeOnce<?> once ? once.command() : null,
        successor,
        payload -> entry(request, payload).toLogEntry(state.term()),
        request instanceof ProposeOnce ? LeaderSessions::replyWithIndex : LeaderCommands::reply);
  }

  private SessionEntry entry(SessionRequest<?> request, Bytes command) {
    if (request instanceof ProposeOnce<?> once) {
      return new SessionEntry.Command(once.number(), command);
    }
    if (request instanceof KeepAlive keepAlive) {
      return new SessionEntry.KeepAlive(keepAlive.session(), keepAlive.lowestUnanswered());
    }
    if (request instanceof CloseSession close) {
      return new SessionEntry.Close(close.session());
    }
    return new SessionEntry.Open(context.nextSessionId(), context.settings().sessions());
  }

  private static StatusReply<Object> replyWithIndex(LogIndex index, Outcome outcome) {
    return outcome.failure() == null
        ? StatusReply.success(new IndexedResult<>(outcome.result(), index))
        : StatusReply.error(outcome.failure());
  }
}
