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
 * A request of a client, with the state of its attempts. Times are readings of the same monotonic
 * clock, in nanoseconds.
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
   * The number of attempts that were not refused, and so may have taken effect or may still do so.
   */
  private int unresolvedAttempts;

  private int failedAttempts;

  /** Whether the request is never due, because its owner decides when it is sent. */
  private boolean isHeld;

  /** The time of the next attempt. */
  private long due;

  /** Which peers can serve a request. */
  public enum Target {
    LEADER,
    ANY_PEER
  }

  /** When a request is sent again. */
  public enum Retry {
    /** Only after {@code NotLeader}, which means that the request had no effect. */
    AT_MOST_ONCE,

    /** After {@code NotLeader} or {@code OutcomeUnknown}. For requests that change nothing. */
    IDEMPOTENT,

    /**
     * After {@code NotLeader}, {@code OutcomeUnknown} or {@code Overloaded}, and when there is no
     * reply in time. For requests that may safely arrive twice, such as reads and the commands of a
     * session.
     */
    UNTIL_DEADLINE
  }

  /** Sends a request once, like {@link PeerTransport#ask}. */
  @FunctionalInterface
  public interface Attempt<A> {
    boolean send(PeerId to, Duration timeout, Consumer<StatusReply<A>> onReply);
  }

  /** Receives the outcome of the request. One method is called, once, apart from {@link #sent}. */
  public interface Callback<A> {
    /** An attempt was sent. */
    default void sent() {}

    void succeeded(A reply);

    void failed(Throwable failure);

    /**
     * The session has expired.
     *
     * @param hadNoEffect whether it is certain that no attempt has taken effect or ever will
     */
    default void expired(boolean hadNoEffect) {
      throw new IllegalStateException(
          "A peer replied SessionExpired to a request without a session.");
    }

    /**
     * The request has timed out.
     *
     * @param hadNoEffect whether it is certain that no attempt has taken effect or ever will
     * @param refusal the last refusal of a peer, if any
     */
    void timedOut(boolean hadNoEffect, Optional<RaftException> refusal);
  }

  /**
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
   * A request for a service that runs beside the leader, with {@link Retry#AT_MOST_ONCE}.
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

  /** Whether the request may only be sent to a peer that is known to lead. */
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

  /** Ends {@link #hold}. The backoff begins anew, because earlier requests caused the refusals. */
  void release() {
    isHeld = false;
    failedAttempts = 0;
  }

  boolean isPastDeadline(long now) {
    return timeLeft(now) <= 0;
  }

  long timeLeft(long now) {
    return deadline - now;
  }

  /** The receiver of the last attempt while that attempt is in flight; otherwise empty. */
  Optional<PeerId> asked() {
    return asked;
  }

  /**
   * Whether the request needs the periodic {@link RequestRetrier#tick}: it is waiting to be sent,
   * or has to be sent again if no reply arrives in time.
   */
  boolean needsTick() {
    return asked.isEmpty() || retry == Retry.UNTIL_DEADLINE;
  }

  int nextAttempt() {
    return attempts + 1;
  }

  /**
   * Records an attempt.
   *
   * @param retryAt the time of the next attempt if no reply arrives; only for {@link
   *     Retry#UNTIL_DEADLINE}
   */
  void sent(PeerId to, long retryAt) {
    asked = Optional.of(to);
    attempts++;
    unresolvedAttempts++;
    due = retry == Retry.UNTIL_DEADLINE ? retryAt : deadline;
    callback.sent();
  }

  void schedule(long time) {
    asked = Optional.empty();
    due = time;
  }

  /** Records that an attempt was refused and has no effect. */
  void refused(int attempt, RaftException reason, long retryAt) {
    unresolvedAttempts--;
    failedAttempts++;
    refusal = Optional.of(reason);
    scheduleRetry(attempt, retryAt);
  }

  Optional<RaftException> refusal() {
    return refusal;
  }

  /** The number of attempts that were refused, or whose outcome is unknown. */
  int failedAttempts() {
    return failedAttempts;
  }

  /** Records that the outcome of an attempt is unknown. */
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
   * Ends the request with a failure. A {@link CommandRefused} concerns only one attempt: if other
   * attempts of an {@link Retry#UNTIL_DEADLINE} request may have taken effect, the request is
   * reported as timed out with an unknown outcome. An error of the state machine applies to all
   * attempts.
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

  /** Ends the request after a peer has refused an attempt because the session has expired. */
  void expired() {
    unresolvedAttempts--;
    callback.expired(unresolvedAttempts == 0);
  }

  void timedOut() {
    callback.timedOut(unresolvedAttempts == 0, refusal);
  }
}
