package io.pekkoraft.internal.client;

import io.pekkoraft.ClientMessage.GetMembers;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.RaftSettings.Client;
import io.pekkoraft.VersionedConfiguration;
import io.pekkoraft.internal.client.ClientEvent.PeerReply;
import io.pekkoraft.internal.client.PendingRequest.Retry;
import io.pekkoraft.internal.client.PendingRequest.Target;
import io.pekkoraft.internal.util.SettingsReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;

/**
 * Sends the requests of a client, retries them and redirects them to other peers, as their {@link
 * Retry} allows.
 */
public final class RequestRetrier {
  /**
   * The maximum number of times that the backoff is doubled, which limits the shift that computes
   * it.
   */
  private static final int MAX_DOUBLINGS = 20;

  private final ClientSetup setup;
  private final Client settings;
  private final Consumer<PeerReply> onReply;
  private final Runnable tickLater;
  private final LeaderCache leader;
  private final SortedMap<Long, PendingRequest<?>> pending = new TreeMap<>();
  private List<PeerId> peers;

  /** The request that searches for the leader; empty if there is none. */
  private Optional<PendingRequest<?>> search = Optional.empty();

  private long lastNumber;
  private int turn;

  /**
   * @param onReply called with each reply, on any thread; has to pass it to {@link #answered}
   * @param tickLater called when a request needs another {@link #tick}
   */
  public RequestRetrier(ClientSetup setup, Consumer<PeerReply> onReply, Runnable tickLater) {
    this.setup = setup;
    this.settings = setup.settings().client();
    this.onReply = onReply;
    this.tickLater = tickLater;
    this.peers = setup.peers().get();
    this.leader =
        new LeaderCache(
            () -> peers, settings.retryBackoff().toNanos(), settings.resendAfter().toNanos());
  }

  /** The number of requests that have not ended. */
  public int size() {
    return pending.size();
  }

  public void add(PendingRequest<?> request) {
    pending.put(++lastNumber, request);
    request.schedule(now());
    advance(lastNumber);
  }

  /** Adds a request that was sent to {@code asked} and has failed there. */
  public void addFailed(PendingRequest<?> request, PeerId asked, StatusReply<?> reply) {
    pending.put(++lastNumber, request);
    var attempt = request.nextAttempt();
    request.sent(asked, now() + settings.resendAfter().toNanos());
    answered(new PeerReply(lastNumber, attempt, asked, reply));
  }

  /** The leader; empty while it is unknown. */
  public Optional<PeerId> leader() {
    return leader.known();
  }

  // Sending.

  /** Ends requests that have timed out, and sends those that are due. */
  public void tick() {
    peers = setup.peers().get();
    advanceAll();
  }

  private void advanceAll() {
    List.copyOf(pending.keySet()).forEach(this::advance);
  }

  private void advance(long number) {
    var now = now();
    var request = pending.get(number);
    if (request == null) {
      return; // It has ended meanwhile.
    }
    if (request.isLate(now)) {
      pending.remove(number);
      request.timedOut();
      return;
    }
    if (request.isDue(now)) {
      if (request.isForLeader()) {
        request.asked().ifPresent(silent -> leader.markSilent(silent, now));
      }
      send(number, request, now);
    }
    if (request.needsTick()) {
      tickLater.run();
    }
  }

  private void send(long number, PendingRequest<?> request, long now) {
    for (var tried = 0; tried < peers.size(); tried++) {
      if (request.needsKnownLeader() && leader.known().isEmpty()) {
        findLeader(number, request, now);
        return;
      }
      var to = request.isForLeader() ? leader.peerToAsk(now) : Optional.of(nextInTurn());
      if (to.isEmpty() || trySend(number, request, to.get(), now)) {
        return;
      }
      if (request.isForLeader()) {
        leader.markSilent(to.get(), now);
      }
    }
    request.schedule(now + settings.retryBackoff().toNanos());
  }

  /**
   * Searches for the leader with {@code GetMembers}, which changes nothing and which only a leader
   * can serve. A request that must not be retried is not used as the probe: if the asked peer did
   * not answer, the request's outcome would be unknown, even if that peer does not lead.
   */
  private void findLeader(long number, PendingRequest<?> request, long now) {
    if (search.isEmpty()) {
      var deadline = now + settings.timeout().toNanos();
      var next =
          new PendingRequest<>(
              GetMembers::new, Target.LEADER, Retry.SESSION, deadline, new SearchResult());
      search = Optional.of(next);
      add(next);
      return;
    }
    search
        .flatMap(PendingRequest::refusal)
        .filter(Overloaded.class::isInstance)
        .ifPresent(
            overloaded -> {
              pending.remove(number);
              request.failed(overloaded);
            });
  }

  private final class SearchResult implements PendingRequest.Callback<VersionedConfiguration> {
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
        setup
            .transport()
            .<A>ask(
                to,
                request.request(),
                Duration.ofNanos(request.timeLeft(now)),
                reply -> onReply.accept(new PeerReply(number, attempt, to, reply)));
    if (isReachable) {
      if (request.isForLeader()) {
        leader.sent(now);
      }
      request.sent(to, now + settings.resendAfter().toNanos());
    }
    return isReachable;
  }

  private PeerId nextInTurn() {
    turn = (turn + 1) % peers.size();
    return peers.get(turn);
  }

  // Replies.

  /** Records that this peer is probably the leader. */
  public void hint(PeerId peer) {
    if (leader.markLeader(peer)) {
      advanceAll();
    }
  }

  public void answered(PeerReply peerReply) {
    var request = pending.get(peerReply.request());
    if (request == null) {
      return; // The request has ended.
    }
    if (peerReply.reply().isSuccess()) {
      pending.remove(peerReply.request());
      leads(request, peerReply.from());
      succeed(request, peerReply.reply().getValue());
    } else {
      failed(request, peerReply, peerReply.reply().getError());
    }
  }

  @SuppressWarnings("unchecked") // The reply belongs to this request.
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
      leads(request, peerReply.from());
      if (failure instanceof SessionExpired) {
        request.expired();
      } else {
        request.failed(failure);
      }
    }
  }

  private void onNotLeader(PendingRequest<?> request, PeerReply peerReply, NotLeader notLeader) {
    var now = now();
    leader.doesNotLead(peerReply.from(), notLeader.leader(), now);
    notLeader.leader().ifPresent(named -> request.sendToLeader());
    request.refused(peerReply.attempt(), notLeader, now + waitAfterNotLeader(request));
    advance(peerReply.request());
  }

  private void onOverloaded(PendingRequest<?> request, PeerReply peerReply, Overloaded overloaded) {
    var now = now();
    if (request.retry() == Retry.SESSION) {
      request.refused(peerReply.attempt(), overloaded, now + backoff(request));
    } else {
      pending.remove(peerReply.request());
      request.failed(overloaded);
    }
    if (request.isForLeader() && leader.overloaded(peerReply.from(), now)) {
      advanceAll();
    }
  }

  private void onOutcomeUnknown(
      PendingRequest<?> request, PeerReply peerReply, OutcomeUnknown unknown) {
    var now = now();
    leader.mayHaveSteppedDown(peerReply.from(), now);
    if (request.retry() == Retry.AT_MOST_ONCE) {
      pending.remove(peerReply.request());
      request.failed(unknown);
    } else {
      // The first retry is immediate, because usually the leader has only stepped down.
      request.lost(
          peerReply.attempt(), request.failedAttempts() == 0 ? now : now + backoff(request));
      advance(peerReply.request());
    }
  }

  /**
   * The delay before the next attempt after {@code NotLeader}, in nanoseconds. A request that is
   * sent only to a known leader backs off after repeated refusals, because that leader may be
   * transferring leadership.
   */
  private long waitAfterNotLeader(PendingRequest<?> request) {
    if (!request.isForLeader()) {
      return backoff(request);
    }
    return request.needsKnownLeader() && request.failedAttempts() > 0
        ? settings.retryBackoff().toNanos()
        : 0;
  }

  private void leads(PendingRequest<?> request, PeerId peer) {
    if (request.isForLeader()) {
      hint(peer);
    }
  }

  /** An exponential backoff with jitter. */
  private long backoff(PendingRequest<?> request) {
    var longest = settings.resendAfter().toNanos();
    var wait =
        settings.retryBackoff().toNanos() << Math.min(request.failedAttempts(), MAX_DOUBLINGS);
    var bound = wait > 0 ? Math.min(wait, longest) : longest;
    return bound / 2 + (long) (setup.random().nextDouble() * bound / 2);
  }

  private long now() {
    return setup.nanoTime().getAsLong();
  }

  /** Ends all requests when the client stops. */
  public void end() {
    for (var each : List.copyOf(pending.keySet())) {
      pending.remove(each).timedOut();
    }
  }

  /**
   * The error for a request that had no effect within the timeout, with the reason that a peer has
   * given, if any.
   */
  RaftException notServed(Optional<RaftException> refusal) {
    return refusal
        .filter(reason -> !(reason instanceof NotLeader))
        .orElseGet(
            () ->
                new NotLeader(
                    "No peer of group "
                        + setup.group()
                        + " "
                        + peers
                        + " served the request before the client gave up. The timeout is "
                        + SettingsReader.text(settings.timeout())
                        + " (pekko-raft.client.timeout). The request had no effect, so you can"
                        + " repeat it.",
                    Optional.empty()));
  }

  OutcomeUnknown unknown() {
    return new OutcomeUnknown(
        "The command was sent to group "
            + setup.group()
            + ", but the client received no result. It may have taken effect or may"
            + " still do so, at most once. The timeout is "
            + SettingsReader.text(settings.timeout())
            + " (pekko-raft.client.timeout). Repeat the command only if it may take effect twice.");
  }
}
