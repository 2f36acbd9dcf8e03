package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings.Client;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.group.client.ClientEvent.PeerReply;
import io.pekkoraft.internal.core.group.client.PendingRequest.Retry;
import io.pekkoraft.internal.core.group.client.PendingRequest.Target;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;

/**
 * Sends the requests of a client to the peers of a group, finds the leader, and retries each
 * request as far as its {@link Retry} policy and its deadline allow (thesis §6.2). For example, if
 * a follower answers {@code NotLeader} and names the leader, the retrier normally sends the request
 * again to that leader.
 *
 * <p>This class is not thread-safe and has no timer of its own. Its owner, such as {@link
 * RaftClientActor} or {@code LeaderRouter}, passes each reply to {@link #answered}, and calls
 * {@link #tick} when the retrier asks for it.
 */
public final class RequestRetrier {
  /** The maximum number of times that the backoff is doubled. */
  private static final int MAX_DOUBLINGS = 20;

  private final ClientSetup setup;
  private final Client settings;
  private final Consumer<PeerReply> onReply;
  private final Runnable scheduleTick;
  private final LeaderCache leaderCache;
  private final LeaderHints hints;
  private final ReadRotation readRotation;

  /** The requests by their numbers, in ascending order. */
  private final Map<Long, PendingRequest<?>> pending = new LinkedHashMap<>();

  private List<PeerId> peers;

  /**
   * The pending {@code GetMembers} request with which {@link #findLeader} searches for the leader,
   * or empty if no search is running.
   */
  private Optional<PendingRequest<?>> search = Optional.empty();

  private long lastRequestNumber;

  /**
   * Creates a retrier without pending requests.
   *
   * @param onReply called with each reply, on any thread. The owner must pass the reply to {@link
   *     #answered}
   * @param scheduleTick called when a request needs another call of {@link #tick}
   */
  public RequestRetrier(ClientSetup setup, Consumer<PeerReply> onReply, Runnable scheduleTick) {
    this.setup = setup;
    this.settings = setup.settings().client();
    this.onReply = onReply;
    this.scheduleTick = scheduleTick;
    this.hints = new LeaderHints(setup.transport());
    this.readRotation = new ReadRotation(setup.transport());
    this.peers = setup.peers().get();
    this.leaderCache = new LeaderCache(() -> peers, InternalLimits.RETRY_BACKOFF.toNanos());
  }

  /** Returns the number of requests that have not completed. */
  public int size() {
    return pending.size();
  }

  /** Adds a request, and sends it at once if possible. */
  public void add(PendingRequest<?> request) {
    addAfter(0, request);
  }

  /** Adds a request, and sends it once the delay has passed. */
  void addAfter(long delayNanos, PendingRequest<?> request) {
    pending.put(++lastRequestNumber, request);
    request.schedule(now() + delayNanos);
    advance(lastRequestNumber);
  }

  /**
   * Adds a request whose first attempt the caller has already sent to {@code asked}, and which has
   * failed with {@code reply}.
   */
  public void addFailed(PendingRequest<?> request, PeerId asked, StatusReply<?> reply) {
    pending.put(++lastRequestNumber, request);
    var attempt = request.nextAttempt();
    request.sent(asked, now() + settings.resendAfter().toNanos());
    answered(new PeerReply(lastRequestNumber, attempt, asked, reply));
  }

  /**
   * Adds a <em>held</em> request, which the retrier does not send or retry on its own. Until {@link
   * #release} is called, only {@link #sendBehind} sends the request. {@link CommandSequence} uses
   * held requests to keep commands in order.
   *
   * @return the number that identifies the request in this retrier
   */
  long addHeld(PendingRequest<?> request) {
    pending.put(++lastRequestNumber, request);
    request.hold();
    return lastRequestNumber;
  }

  /**
   * Sends the held request with the given number to the leader, provided that an attempt of {@code
   * earlier} is in flight to that leader.
   *
   * @return true if the request was sent
   */
  boolean sendBehind(PendingRequest<?> earlier, long number) {
    var now = now();
    var request = pending.get(number);
    var to = earlier.asked();
    return to.isPresent()
        && to.equals(leader())
        && !request.isPastDeadline(now)
        && trySend(number, request, to.get(), now);
  }

  /**
   * Releases a held request, so that the retrier sends and retries it like any other request from
   * now on.
   *
   * @param sendNow true to send the request immediately, even if an attempt is already in flight
   */
  void release(long number, boolean sendNow) {
    var request = pending.get(number);
    request.release();
    if (sendNow || request.asked().isEmpty()) {
      request.schedule(now());
    }
    advance(number);
  }

  /**
   * Returns the peer that this client believes to be the leader, or empty if the leader is unknown.
   */
  public Optional<PeerId> leader() {
    return leaderCache.known();
  }

  // Sending requests.

  /**
   * Refreshes the list of peers, fails the requests that have timed out, and sends the requests
   * that are due.
   */
  public void tick() {
    peers = setup.peers().get();
    advanceAll();
  }

  private void advanceAll() {
    List.copyOf(pending.keySet()).forEach(this::advance);
  }

  /**
   * Times out the request with the given number if its deadline has passed, and otherwise sends it
   * if an attempt is due.
   */
  private void advance(long number) {
    var now = now();
    var request = pending.get(number);
    if (request == null) {
      return; // The request has already completed.
    }
    if (request.isPastDeadline(now)) {
      pending.remove(number);
      request.timedOut();
      return;
    }
    if (request.isDue(now)) {
      if (request.isForLeader()) {
        request.asked().ifPresent(silent -> leaderCache.markSilent(silent, now));
        if (peers.size() == 1) {
          // The silent peer is also the next one to probe. Forget the attempt, because marking the
          // peer again at each tick would postpone that probe forever.
          request.schedule(now);
        }
      }
      send(number, request, now);
    }
    if (request.needsTick()) {
      scheduleTick.run();
    }
  }

  private void send(long number, PendingRequest<?> request, long now) {
    for (var tried = 0; tried < peers.size(); tried++) {
      if (request.needsKnownLeader() && leaderCache.known().isEmpty()) {
        findLeader(number, request, now);
        return;
      }
      var to =
          request.isForLeader() ? leaderCache.peerToAsk(now) : request.rotate(readRotation, peers);
      if (to.isEmpty() || trySend(number, request, to.get(), now)) {
        return;
      }
      if (request.isForLeader()) {
        leaderCache.markSilent(to.get(), now);
      }
    }
    request.schedule(now + InternalLimits.RETRY_BACKOFF.toNanos());
  }

  /**
   * Searches for the leader by sending {@code GetMembers}, which changes nothing and which only a
   * leader can serve. The caller's {@code request} cannot be used for the search, because it has
   * the policy {@link Retry#AT_MOST_ONCE}. Suppose that it were sent to a peer that does not
   * answer. Its outcome would then be unknown, so it could not be retried with another peer.
   *
   * <p>If a search is already running and was last rejected with {@link Overloaded}, {@code
   * request} fails with that error, as it would if it had been rejected itself.
   */
  private void findLeader(long number, PendingRequest<?> request, long now) {
    if (search.isEmpty()) {
      var deadline = now + settings.timeout().toNanos();
      var searchRequest =
          new PendingRequest<>(
              GetMembers::new, Target.LEADER, Retry.UNTIL_DEADLINE, deadline, new SearchCallback());
      search = Optional.of(searchRequest);
      add(searchRequest);
      return;
    }
    search
        .flatMap(PendingRequest::refusal)
        .filter(Overloaded.class::isInstance)
        .ifPresent(overloaded -> {
          pending.remove(number);
          request.failed(overloaded);
        });
  }

  private final class SearchCallback implements PendingRequest.Callback<VersionedConfiguration> {
    @Override
    public void succeeded(VersionedConfiguration members) {
      search = Optional.empty();
    }

    @Override
    public void failed(Throwable failure) {
      search = Optional.empty();
    }

    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      search = Optional.empty();
    }
  }

  private <A> boolean trySend(long number, PendingRequest<A> request, PeerId to, long now) {
    var attempt = request.nextAttempt();
    var isReachable =
        setup.transport().closedReason().isEmpty()
            && request
                .attemptOver(setup.transport())
                .send(
                    to,
                    Duration.ofNanos(request.timeLeft(now)),
                    reply -> onReply.accept(new PeerReply(number, attempt, to, reply)));
    if (isReachable) {
      if (request.isForLeader()) {
        leaderCache.requestSent(now, settings.resendAfter());
      }
      request.sent(to, now + settings.resendAfter().toNanos());
    }
    return isReachable;
  }

  // Handling replies.

  /**
   * Records that {@code peer} is probably the leader, and sends the requests that were waiting for
   * a leader.
   */
  void markLeader(PeerId peer) {
    if (leaderCache.markLeader(peer)) {
      hints.clear();
      advanceAll();
    }
  }

  public void answered(PeerReply peerReply) {
    var request = pending.get(peerReply.request());
    if (request == null) {
      return; // Ignore a late reply to a request that has already completed.
    }
    if (peerReply.reply().isSuccess()) {
      pending.remove(peerReply.request());
      recordServedBy(request, peerReply.from());
      succeed(request, peerReply.reply().getValue());
    } else {
      failed(request, peerReply, peerReply.reply().getError());
    }
  }

  @SuppressWarnings("unchecked") // The cast is safe because the reply belongs to this request.
  private static <A> void succeed(PendingRequest<A> request, Object reply) {
    request.succeeded((A) reply);
  }

  private void failed(PendingRequest<?> request, PeerReply peerReply, Throwable failure) {
    if (failure instanceof NotLeader notLeader) {
      onNotLeader(request, peerReply, notLeader);
    } else if (failure instanceof Overloaded overloaded) {
      onOverloaded(request, peerReply, overloaded);
    } else if (failure instanceof OutcomeUnknown unknown) {
      onOutcomeUnknown(request, peerReply, unknown);
    } else {
      pending.remove(peerReply.request());
      recordServedBy(request, peerReply.from());
      if (failure instanceof SessionExpired) {
        request.expired();
      } else {
        request.failed(failure);
      }
    }
  }

  private void onNotLeader(PendingRequest<?> request, PeerReply peerReply, NotLeader notLeader) {
    var now = now();
    hints.record(peerReply.from(), notLeader);
    leaderCache.doesNotLead(peerReply.from(), notLeader.leader(), now);
    notLeader.leader().ifPresent(named -> request.redirectToLeader());
    request.refused(peerReply.attempt(), notLeader, now + delayAfterNotLeader(request));
    advance(peerReply.request());
  }

  private void onOverloaded(PendingRequest<?> request, PeerReply peerReply, Overloaded overloaded) {
    var now = now();
    if (request.retry() == Retry.UNTIL_DEADLINE) {
      hints.recordDelay(peerReply.from(), overloaded);
      request.refused(peerReply.attempt(), overloaded, now + backoff(request));
    } else {
      pending.remove(peerReply.request());
      request.failed(overloaded);
    }
    if (request.isForLeader() && leaderCache.markOverloaded(peerReply.from(), now)) {
      advanceAll();
    }
  }

  private void onOutcomeUnknown(
      PendingRequest<?> request, PeerReply peerReply, OutcomeUnknown unknown) {
    var now = now();
    leaderCache.mayHaveSteppedDown(peerReply.from(), now);
    if (request.retry() == Retry.AT_MOST_ONCE) {
      pending.remove(peerReply.request());
      request.failed(unknown);
    } else {
      hints.recordDelay(peerReply.from(), unknown);
      // The first retry is immediate, because an unknown outcome usually means only that the leader
      // has stepped down.
      request.outcomeUnknown(
          peerReply.attempt(), request.failedAttempts() == 0 ? now : now + backoff(request));
      advance(peerReply.request());
    }
  }

  /**
   * Returns the delay before the next attempt after a {@code NotLeader} reply, in nanoseconds. For
   * a request that needs the leader, the delay is normally zero. The exception is a request with
   * the policy {@link Retry#AT_MOST_ONCE}, which is sent only to a peer that is known to lead. Such
   * a request backs off after repeated rejections, because a leader that is transferring its
   * leadership rejects commands with {@code NotLeader} until the transfer ends.
   */
  private long delayAfterNotLeader(PendingRequest<?> request) {
    if (!request.isForLeader()) { // Ask each peer once without a delay, and then back off.
      return request.failedAttempts() < peers.size() - 1 ? 0 : backoff(request);
    }
    return request.needsKnownLeader() && request.failedAttempts() > 0
        ? InternalLimits.RETRY_BACKOFF.toNanos()
        : 0;
  }

  /** Records that {@code peer} leads if it has served a request that only a leader can serve. */
  private void recordServedBy(PendingRequest<?> request, PeerId peer) {
    if (request.isForLeader()) {
      markLeader(peer);
    }
  }

  /**
   * Returns the delay before the next attempt, in nanoseconds. The delay grows exponentially with
   * the number of failed attempts, up to the client's {@code resendAfter} setting, and includes
   * random jitter.
   */
  private long backoff(PendingRequest<?> request) {
    var longest = settings.resendAfter().toNanos();
    var wait =
        InternalLimits.RETRY_BACKOFF.toNanos() << Math.min(request.failedAttempts(), MAX_DOUBLINGS);
    var bound = wait > 0 ? Math.min(wait, longest) : longest;
    return bound / 2 + (long) (setup.random().nextDouble() * bound / 2);
  }

  private long now() {
    return setup.nanoTime().getAsLong();
  }

  /** Completes all pending requests as timed out. Called when the client stops. */
  public void stop() {
    for (var number : List.copyOf(pending.keySet())) {
      pending.remove(number).timedOut();
    }
  }

  /**
   * Returns the error for a request that the client has given up on, and that certainly had no
   * effect. The result is {@code refusal} if that contains an error other than {@code NotLeader},
   * and otherwise a {@code NotLeader} that explains the probable cause.
   */
  RaftException noEffectError(Optional<RaftException> refusal, Duration timeout) {
    return refusal
        .filter(reason -> !(reason instanceof NotLeader))
        .orElseGet(() ->
            new NotLeader(
                "No peer of group "
                    + setup.group()
                    + " "
                    + peers
                    + " served the request before the client gave up. The timeout is "
                    + describe(timeout)
                    + ". The request had no effect, so you can"
                    + " repeat it. "
                    + whyNotServed(),
                Optional.empty()));
  }

  /**
   * Returns the probable reason why no peer has served a request, as complete sentences for an
   * error message.
   */
  public String whyNotServed() {
    return setup.transport().closedReason().orElseGet(() -> hints.cause(peers));
  }

  /** Returns the error for a command that received no result, but may have taken effect. */
  OutcomeUnknown outcomeUnknownError(Duration timeout) {
    return new OutcomeUnknown(
        "The command was sent to group "
            + setup.group()
            + ", but the client received no result. It may have taken effect or may"
            + " still do so, at most once. The timeout is "
            + describe(timeout)
            + ". Repeat the command only if it does no harm when it takes effect twice.");
  }

  private String describe(Duration timeout) {
    return SettingsReader.text(timeout)
        + (timeout.equals(settings.timeout()) ? " (pekko-raft.client.timeout)" : "");
  }
}
