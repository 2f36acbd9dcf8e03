package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.RaftException;
import io.pekkoraft.protocol.ClientMessage.CloseSession;
import io.pekkoraft.protocol.ClientMessage.KeepAlive;
import io.pekkoraft.protocol.ClientMessage.OpenSession;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.SessionId;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Opens, keeps alive and closes the session of a {@link RaftClientActor} (thesis §6.3). The group
 * uses the session to recognize retried commands, so that it applies each command at most once. A
 * session is opened when a command is waiting and no session is open, for example because the group
 * has expired the previous one.
 */
final class ClientSession {
  /**
   * The maximum pause before a session is opened, as a fraction of the client's timeout. See {@link
   * #pauseNanos}.
   */
  private static final double MAX_PAUSE = 0.2;

  private final ClientSetup setup;
  private final RequestRetrier requests;
  private Optional<CommandSequence> current = Optional.empty();
  private Optional<PendingRequest<SessionId>> opening = Optional.empty();
  private boolean answeredSinceKeepAlive;
  private boolean keepAliveInFlight;

  /** True if a session has been opened and no command has succeeded since then. */
  private boolean isUnused;

  ClientSession(ClientSetup setup, RequestRetrier requests) {
    this.setup = setup;
    this.requests = requests;
  }

  /** Returns the command sequence of the open session, or empty if no session is open. */
  Optional<CommandSequence> current() {
    return current;
  }

  /** Returns the number of pending requests that open the session or keep it alive. */
  int pendingCount() {
    return (opening.isPresent() ? 1 : 0) + (keepAliveInFlight ? 1 : 0);
  }

  /**
   * Asks the group to open a session, unless such a request is already pending.
   *
   * @param whenRefused normally called if a peer rejects the request with an error that is not
   *     retried
   */
  void open(Consumer<Throwable> whenRefused) {
    if (opening.isPresent()) {
      return;
    }
    var request =
        newRequest(
            OpenSession::new,
            new SessionCallback(() -> opening = Optional.empty()) {
              @Override
              public void succeeded(SessionId session) {
                opening = Optional.empty();
                current =
                    Optional.of(
                        new CommandSequence(
                            session, requests, setup.settings().limits().clientMaxInFlight()));
                answeredSinceKeepAlive = true;
                isUnused = true;
              }

              @Override
              public void failed(Throwable failure) {
                opening = Optional.empty();
                whenRefused.accept(failure);
              }
            });
    opening = Optional.of(request);
    requests.addAfter(pauseNanos(), request);
  }

  /**
   * Returns how long to wait before opening a session, in nanoseconds.
   *
   * <p>If a group has reached its limit on sessions, each new session evicts another session. If
   * all clients reopened their sessions immediately, they could keep evicting each other's sessions
   * before any command is served. A client therefore pauses for a random time if none of its
   * commands has succeeded since it opened its previous session.
   */
  private long pauseNanos() {
    var timeout = setup.settings().client().timeout().toNanos();
    return isUnused ? (long) (setup.random().nextDouble() * MAX_PAUSE * timeout) : 0;
  }

  /**
   * Returns the error with which a peer last rejected the pending request to open a session, or
   * empty if there is no such request or it has not been rejected.
   */
  Optional<RaftException> openingRefusal() {
    return opening.flatMap(PendingRequest::refusal);
  }

  /**
   * Records that a command of the given session has succeeded. The command has also kept that
   * session alive, so the next keep-alive for that session can be skipped.
   */
  void commandAnswered(CommandSequence commandSequence) {
    answeredSinceKeepAlive |= isCurrent(commandSequence);
    isUnused = false;
  }

  /**
   * Records that the session of {@code commandSequence} has expired. Does nothing if that session
   * is no longer the current session.
   */
  void markExpired(CommandSequence commandSequence) {
    if (isCurrent(commandSequence)) {
      current = Optional.empty();
    }
  }

  private boolean isCurrent(CommandSequence commandSequence) {
    return current.filter(open -> open == commandSequence).isPresent();
  }

  /**
   * Sends a keep-alive for the open session, unless a keep-alive is in flight. Also sends nothing
   * if the session was opened, or one of its commands succeeded, since the previous call. Called
   * periodically.
   */
  void keepAlive() {
    if (!answeredSinceKeepAlive && !keepAliveInFlight) {
      current.ifPresent(this::sendKeepAlive);
    }
    answeredSinceKeepAlive = false;
  }

  private void sendKeepAlive(CommandSequence commandSequence) {
    keepAliveInFlight = true;
    requests.add(
        newRequest(
            replyTo ->
                new KeepAlive(
                    commandSequence.session(), commandSequence.lowestUnanswered(), replyTo),
            new SessionCallback(() -> keepAliveInFlight = false) {
              @Override
              public void expired(boolean hadNoEffect) {
                markExpired(commandSequence);
                super.expired(hadNoEffect);
              }
            }));
  }

  /** Closes the session, if there is one, so that the peers need not keep it until it expires. */
  void close() {
    var sequenceToClose = current;
    current = Optional.empty();
    sequenceToClose.ifPresent(commandSequence ->
        requests.add(
            newRequest(
                replyTo -> new CloseSession(commandSequence.session(), replyTo),
                new SessionCallback(() -> {}))));
  }

  private PendingRequest<SessionId> newRequest(
      Function<ActorRef<StatusReply<SessionId>>, Request<SessionId>> request,
      PendingRequest.Callback<SessionId> callback) {
    return new PendingRequest<>(
        request,
        PendingRequest.Target.LEADER,
        PendingRequest.Retry.UNTIL_DEADLINE,
        setup.nanoTime().getAsLong() + setup.settings().client().timeout().toNanos(),
        callback);
  }

  /**
   * A callback that runs {@code whenDone} when a session request has completed, whatever its
   * outcome.
   */
  private static class SessionCallback implements PendingRequest.Callback<SessionId> {
    private final Runnable whenDone;

    private SessionCallback(Runnable whenDone) {
      this.whenDone = whenDone;
    }

    @Override
    public void succeeded(SessionId session) {
      whenDone.run();
    }

    @Override
    public void failed(Throwable failure) {
      whenDone.run();
    }

    @Override
    public void expired(boolean hadNoEffect) {
      whenDone.run();
    }

    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      whenDone.run();
    }
  }
}
