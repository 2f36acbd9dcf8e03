package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * A client request that has not completed yet, together with the state of the attempts to send it.
 * The {@link RequestRetrier} uses this state to decide when and where to send the request again,
 * and whether a request that times out may have taken effect.
 *
 * <p>All times are readings of the same monotonic clock, in nanoseconds.
 *
 * @param <A> the type of the reply
 */
public final class PendingRequest<A> {
  private final Function<PeerTransport, Attempt<A>> attemptOver;
  private Target target;
  private final Retry retry;
  private final long deadline;
  private final Callback<A> callback;
  private Optional<PeerId> asked = Optional.empty();
  private Optional<RaftException> refusal = Optional.empty();
  private Optional<PeerId> rotatedTo = Optional.empty();
  private int attempts;

  /**
   * The number of attempts that no peer has rejected. Each of these attempts may have taken effect,
   * or may still do so.
   */
  private int unresolvedAttempts;

  private int failedAttempts;

  /**
   * True if the retrier must not send this request on its own, because a {@link CommandSequence}
   * decides when the request is sent.
   */
  private boolean isHeld;

  /** The time at which the next attempt is due. */
  private long due;

  /** Specifies whether only the leader or any peer can serve a request. */
  public enum Target {
    LEADER,
    ANY_PEER
  }

  /**
   * The retry policy of a request, which specifies after which failures the request is sent again.
   */
  public enum Retry {
    /** Retries only after {@code NotLeader}, which means that the attempt had no effect. */
    AT_MOST_ONCE,

    /**
     * Retries after {@code NotLeader} or {@code OutcomeUnknown}. Intended for requests that change
     * nothing. Unlike {@link #UNTIL_DEADLINE}, this policy does not retry after {@code Overloaded},
     * or merely because a reply is late.
     */
    IDEMPOTENT,

    /**
     * Retries after {@code NotLeader}, {@code OutcomeUnknown} or {@code Overloaded}, and when no
     * reply arrives in time. Intended for requests that may safely arrive twice, such as reads and
     * the commands of a session.
     */
    UNTIL_DEADLINE
  }

  /** A function that makes one attempt to send a request, like {@link PeerTransport#ask}. */
  @FunctionalInterface
  public interface Attempt<A> {
    boolean send(PeerId to, Duration timeout, Consumer<StatusReply<A>> onReply);
  }

  /**
   * Receives the outcome of a request. {@link #sent} is called for each attempt. Exactly one of the
   * other methods is called, once, when the request completes.
   */
  public interface Callback<A> {
    /** Called each time an attempt has been sent. */
    default void sent() {}

    /** Returns true if an attempt outside the retrier has completed the request meanwhile. */
    default boolean isComplete() {
      return false;
    }

    void succeeded(A reply);

    void failed(Throwable failure);

    /**
     * Called when a peer has rejected the request because the client's session has expired.
     *
     * @param hadNoEffect true if it is certain that no attempt has taken effect or ever will
     */
    default void expired(boolean hadNoEffect) {
      throw new IllegalStateException(
          "A peer replied SessionExpired to a request without a session.");
    }

    /**
     * Called when the request has timed out, or is abandoned because the client stops. For the
     * policy {@link Retry#UNTIL_DEADLINE}, this method is also called when a peer rejects an
     * attempt with {@code CommandRefused} while another attempt may have taken effect.
     *
     * @param hadNoEffect true if it is certain that no attempt has taken effect or ever will
     * @param refusal the last error with which a peer rejected an attempt, if any
     */
    void timedOut(boolean hadNoEffect, Optional<RaftException> refusal);
  }

  /**
   * Creates a request that is sent to a peer through the client's {@link PeerTransport}.
   *
   * @param request creates a new message for each attempt
   * @param deadline the time at which the request times out
   */
  public PendingRequest(
      Function<ActorRef<StatusReply<A>>, Request<A>> request,
      Target target,
      Retry retry,
      long deadline,
      Callback<A> callback) {
    this(
        target,
        retry,
        transport -> (to, timeout, onReply) -> transport.ask(to, request, timeout, onReply),
        deadline,
        callback);
  }

  private PendingRequest(
      Target target,
      Retry retry,
      Function<PeerTransport, Attempt<A>> attemptOver,
      long deadline,
      Callback<A> callback) {
    this.attemptOver = attemptOver;
    this.target = target;
    this.retry = retry;
    this.deadline = deadline;
    this.callback = callback;
  }

  /**
   * Creates a request for a service that runs on the leader's node, such as the actor that writes
   * to a group of the event store (this library's replicated Pekko Persistence journal). The
   * request is sent by calling {@code attempt}, and has the policy {@link Retry#AT_MOST_ONCE}.
   *
   * @param deadline the time at which the request times out
   */
  public static <A> PendingRequest<A> toLeader(
      Attempt<A> attempt, long deadline, Callback<A> callback) {
    return new PendingRequest<>(
        Target.LEADER, Retry.AT_MOST_ONCE, unused -> attempt, deadline, callback);
  }

  Attempt<A> attemptOver(PeerTransport transport) {
    return attemptOver.apply(transport);
  }

  boolean isForLeader() {
    return target == Target.LEADER;
  }

  /**
   * Returns true if the request may be sent only to a peer that is known to lead. This applies to
   * requests for the leader with the policy {@link Retry#AT_MOST_ONCE}. If such a request were sent
   * to a guessed leader that does not answer, its outcome would be unknown, and the policy would
   * forbid a retry.
   */
  boolean needsKnownLeader() {
    return isForLeader() && retry == Retry.AT_MOST_ONCE;
  }

  /** Chooses the peer for the next attempt of a request for {@link Target#ANY_PEER}. */
  Optional<PeerId> rotate(ReadRotation rotation, List<PeerId> peers) {
    rotatedTo = Optional.of(rotation.next(peers, rotatedTo));
    return rotatedTo;
  }

  void redirectToLeader() {
    target = Target.LEADER;
  }

  Retry retry() {
    return retry;
  }

  boolean isDue(long now) {
    return !isHeld && now - due >= 0;
  }

  boolean isHeld() {
    return isHeld;
  }

  void hold() {
    isHeld = true;
  }

  /**
   * Reverses {@link #hold}, so that the retrier sends the request when it is due. Also resets the
   * backoff, because the earlier failures may say nothing about the next attempt: the group applies
   * the commands of a {@link CommandSequence} in order, and may have rejected this command only
   * because an earlier command was missing.
   */
  void release() {
    isHeld = false;
    failedAttempts = 0;
  }

  boolean isPastDeadline(long now) {
    return timeLeft(now) <= 0 || callback.isComplete();
  }

  long timeLeft(long now) {
    return deadline - now;
  }

  /**
   * Returns the peer to which the last attempt was sent. Returns empty if no attempt has been sent,
   * or if the last attempt has failed or was abandoned in favor of a retry.
   */
  Optional<PeerId> asked() {
    return asked;
  }

  /**
   * Returns true if the request needs the periodic {@link RequestRetrier#tick}, because it is
   * waiting to be sent, or has to be sent again if no reply arrives in time.
   */
  boolean needsTick() {
    return asked.isEmpty() || retry == Retry.UNTIL_DEADLINE;
  }

  int nextAttempt() {
    return attempts + 1;
  }

  /**
   * Records that an attempt has been sent to the peer {@code to}.
   *
   * @param retryAt the time of the next attempt if no reply arrives. It is ignored unless the
   *     policy is {@link Retry#UNTIL_DEADLINE}
   */
  void sent(PeerId to, long retryAt) {
    asked = Optional.of(to);
    rotatedTo = asked;
    attempts++;
    unresolvedAttempts++;
    due = retry == Retry.UNTIL_DEADLINE ? retryAt : deadline;
    callback.sent();
  }

  void schedule(long time) {
    asked = Optional.empty();
    due = time;
  }

  /**
   * Records that a peer has rejected an attempt, which therefore has no effect. Schedules a retry,
   * unless a later attempt has already been sent.
   */
  void refused(int attempt, RaftException reason, long retryAt) {
    unresolvedAttempts--;
    failedAttempts++;
    refusal = Optional.of(reason);
    scheduleRetry(attempt, retryAt);
  }

  Optional<RaftException> refusal() {
    return refusal;
  }

  /**
   * Returns the number of attempts that were rejected or whose outcome is unknown. {@link #release}
   * resets the count.
   */
  int failedAttempts() {
    return failedAttempts;
  }

  /**
   * Records that the outcome of an attempt is unknown. Schedules a retry, unless a later attempt
   * has already been sent.
   */
  void outcomeUnknown(int attempt, long retryAt) {
    failedAttempts++;
    scheduleRetry(attempt, retryAt);
  }

  /** Schedules a retry of {@code attempt}, unless a later attempt has already been sent. */
  private void scheduleRetry(int attempt, long retryAt) {
    if (attempt == attempts) {
      schedule(retryAt);
    }
  }

  void succeeded(A reply) {
    callback.succeeded(reply);
  }

  /**
   * Completes the request with a failure.
   *
   * <p>A {@link CommandRefused} proves only that the rejected attempt had no effect. If other
   * attempts of a request with the policy {@link Retry#UNTIL_DEADLINE} may have taken effect, the
   * request is therefore reported as timed out with an unknown outcome. An error from the state
   * machine is the result of the command itself, whichever attempt delivered it, and is reported
   * unchanged.
   */
  void failed(Throwable failure) {
    if (failure instanceof CommandRefused refused
        && unresolvedAttempts > 1
        && retry == Retry.UNTIL_DEADLINE) {
      callback.timedOut(false, Optional.of(refused));
    } else {
      callback.failed(failure);
    }
  }

  /**
   * Completes the request after a peer has rejected an attempt because the client's session has
   * expired.
   */
  void expired() {
    unresolvedAttempts--;
    callback.expired(unresolvedAttempts == 0);
  }

  void timedOut() {
    callback.timedOut(unresolvedAttempts == 0, refusal);
  }
}
