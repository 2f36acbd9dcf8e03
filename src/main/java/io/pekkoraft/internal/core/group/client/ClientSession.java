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

/** Opens the session of a client, keeps it alive and closes it (thesis §6.3). */
final class ClientSession {
  /** The longest pause before a session is opened, as a share of the client's timeout. */
  private static final double MAX_PAUSE = 0.2;

  private final ClientSetup setup;
  private final RequestRetrier requests;
  private Optional<CommandSequence> current = Optional.empty();
  private Optional<PendingRequest<SessionId>> opening = Optional.empty();
  private boolean answeredSinceKeepAlive;
  private boolean keepAliveInFlight;

  /** Whether a session has been opened since the last answer to a command. */
  private boolean isUnused;

  ClientSession(ClientSetup setup, RequestRetrier requests) {
    this.setup = setup;
    this.requests = requests;
  }

  /** The command sequence of the open session; empty while no session is open. */
  Optional<CommandSequence> current() {
    return current;
  }

  /**
   * Opens a session, unless a request for one is in flight.
   *
   * @param whenRefused called when the request was refused permanently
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
   * In a group that has no room for more sessions, each new one ends another. If the clients all
   * opened their next session at once, they could go on ending each other's before its first
   * command. So a client whose last session has served nothing pauses for a random time.
   */
  private long pauseNanos() {
    var timeout = setup.settings().client().timeout().toNanos();
    return isUnused ? (long) (setup.random().nextDouble() * MAX_PAUSE * timeout) : 0;
  }

  /** The error with which a peer last refused the pending request to open a session, if any. */
  Optional<RaftException> openingRefusal() {
    return opening.flatMap(PendingRequest::refusal);
  }

  /**
   * Records that a peer has answered a command of this session, which also keeps the session alive.
   */
  void commandAnswered(CommandSequence commandSequence) {
    answeredSinceKeepAlive |= isCurrent(commandSequence);
    isUnused = false;
  }

  /** Records that the session has expired. */
  void markExpired(CommandSequence commandSequence) {
    if (isCurrent(commandSequence)) {
      current = Optional.empty();
    }
  }

  private boolean isCurrent(CommandSequence commandSequence) {
    return current.filter(open -> open == commandSequence).isPresent();
  }

  /**
   * Sends a keep-alive, unless one is in flight or a command was answered since the last call.
   * Called periodically.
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
    sequenceToClose.ifPresent(
        commandSequence ->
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

  /** Calls {@code whenDone} when the request has ended, with any result. */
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
