package io.pekkoraft.internal.core.group;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.pekko.TraceContext;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.LocalAsk.Deadline;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.client.PendingRequest;
import io.pekkoraft.internal.core.group.client.PendingRequest.Retry;
import io.pekkoraft.internal.core.group.client.PendingRequest.Target;
import io.pekkoraft.internal.core.group.client.RequestRetrier;
import io.pekkoraft.internal.core.raft.protocol.OwnPeerRead;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Routes the requests of a {@code RaftGroup} to the group's leader. If the leader is known, a
 * request is sent to it directly, on the caller's thread and without locking. If the leader is
 * unknown, or the direct attempt fails, a {@link SharedRetrier} takes over the request. The retrier
 * searches for the leader, and retries the request as far as the request's retry policy allows. A
 * read is first offered to a peer in this actor system, if that peer may answer it.
 *
 * <p>This class is thread-safe.
 */
public final class LeaderRouter {
  private final GroupPeers peers;
  private final PeerRegistry registry;
  private final PeerSettings.Client settings;
  private final SharedRetrier retrier;
  private final RequestLimit commands;
  private final RequestLimit reads;
  private final ExecutionContextExecutor clientDispatcher;
  private final OwnPeers forLinearizableReads = new OwnPeers(this::localPeers);
  private final OwnPeers forOtherReads = new OwnPeers(this::localPeers);
  private final AttemptWatch anyPeerAttempts;

  /**
   * The time at which the start timeout expires, measured by {@link PeerRegistry#nanoTime}. The
   * start timeout gives a group that has just started extra time to elect a leader: until the first
   * leader is known, the time left until this deadline is added to each request's timeout.
   */
  private final long startDeadlineNanos;

  public LeaderRouter(GroupPeers peers, PeerSettings settings) {
    this(peers, settings, Duration.ZERO);
  }

  /**
   * Creates a router that gives the group extra time to elect its first leader.
   *
   * @param startTimeout how long, counted from now, requests may wait for the first leader in
   *     addition to their own timeouts
   */
  public LeaderRouter(GroupPeers peers, PeerSettings settings, Duration startTimeout) {
    this.peers = peers;
    this.registry = PeerRegistry.get(peers.system());
    this.startDeadlineNanos = registry.nanoTime() + startTimeout.toNanos();
    this.settings = settings.client();
    this.clientDispatcher = RaftDispatchers.clients(peers.system());
    var maxPending = settings.limits().clientMaxPending();
    this.commands = new RequestLimit(maxPending, "commands for group " + peers.group());
    this.reads = new RequestLimit(maxPending, "reads for group " + peers.group());
    this.retrier = new SharedRetrier(peers, settings);
    this.anyPeerAttempts = new AttemptWatch(retrier::afterBackoff);
  }

  private List<PeerId> localPeers() {
    return peers.all().stream().filter(peers::isLocal).toList();
  }

  /**
   * Serializes a command on the calling thread, and sends it to the leader. The command is not
   * retried if its outcome is unknown. Fails at once with {@code Overloaded} if too many commands
   * are pending.
   *
   * @param isDirect whether the future may be completed on the leader's thread, which avoids a
   *     thread switch. Its callbacks then must not block
   */
  public <R> CompletionStage<R> propose(Command<R> command, boolean isDirect) {
    var codec = registry.codec();
    if (!commands.tryAcquire()) {
      return CompletableFuture.failedFuture(commands.refusal());
    }
    var serialized = codec.serialize(command, !retrier.isLeaderRemote());
    return start(
        new Call<R>(
            Target.LEADER,
            Retry.AT_MOST_ONCE,
            replyTo -> new Propose<>(serialized, replyTo),
            settings.timeout(),
            commands,
            isDirect));
  }

  /** Creates the message for one attempt of a read. */
  @FunctionalInterface
  public interface ReadMessage<R> {
    Request<R> create(ReadConsistency consistency, ActorRef<StatusReply<R>> replyTo);
  }

  /**
   * Sends a read to a peer that may answer it at the given level, and retries it if its outcome is
   * unknown. A peer in this actor system is preferred, except for a {@code Lease} read.
   *
   * @param isDirect as for {@link #propose}; applies only to the levels that need the leader
   */
  public <R> CompletionStage<R> read(
      ReadConsistency consistency, ReadMessage<R> message, boolean isDirect) {
    if (!reads.tryAcquire()) {
      return CompletableFuture.failedFuture(reads.refusal());
    }
    var isLinearizable = consistency instanceof ReadConsistency.Linearizable;
    if (isLinearizable && retrier.isLeaderRemote()) {
      var own = forLinearizableReads.next(registry.nanoTime());
      if (own != null) {
        return start(new OwnPeerCall<>(message, own, isDirect));
      }
    }
    Function<ActorRef<StatusReply<R>>, Request<R>> request =
        replyTo -> message.create(consistency, replyTo);
    if (isLinearizable || consistency instanceof ReadConsistency.Lease) {
      return start(
          new Call<>(
              Target.LEADER, Retry.IDEMPOTENT, request, settings.timeout(), reads, isDirect));
    }
    return start(new AnyPeerCall<>(request, forOtherReads.next(registry.nanoTime())));
  }

  /** Sends an operator's request, which must get through even while commands are rejected. */
  public <R> CompletionStage<R> askAsAdmin(
      Retry retry, Function<ActorRef<StatusReply<R>>, Request<R>> request) {
    return start(new Call<>(Target.LEADER, retry, request, settings.timeout(), null, false));
  }

  /**
   * Sends a request to the leader with its own timeout, for operations that may take longer than
   * {@code client.timeout}. The request is not retried if its outcome is unknown.
   */
  public <R> CompletionStage<R> askWithTimeout(
      Duration timeout, Function<ActorRef<StatusReply<R>>, Request<R>> request) {
    return start(new Call<>(Target.LEADER, Retry.AT_MOST_ONCE, request, timeout, null, false));
  }

  private <R> CompletionStage<R> start(Call<R> call) {
    if (call.firstAsked == null
        || peers.whyClosed().get().isPresent()
        || !call.trySend(call.firstAsked)) {
      retrier.update(it -> it.add(call.pending()));
    }
    return call.future;
  }

  /**
   * Returns the peer that this router believes to be the leader, or empty if the leader is unknown.
   */
  public Optional<PeerId> leader() {
    return retrier.leader();
  }

  /**
   * Returns {@code timeout} plus the remainder of the start timeout, which is the extra time that
   * the group has to elect its first leader. Once a leader has been known, returns {@code timeout}
   * unchanged.
   */
  public Duration withStartTime(Duration timeout) {
    return retrier.hasKnownLeader() ? timeout : timeout.plus(startTimeLeft());
  }

  private Duration startTimeLeft() {
    return Duration.ofNanos(Math.max(0, startDeadlineNanos - registry.nanoTime()));
  }

  /**
   * One request of a caller, across all attempts to send it. Completes the caller's future with the
   * final result or failure.
   */
  private sealed class Call<R>
      implements PendingRequest.Callback<R>,
          BiConsumer<@Nullable StatusReply<R>, @Nullable Throwable> {
    private final Target target;
    private final Retry retry;
    private final Function<ActorRef<StatusReply<R>>, Request<R>> request;
    private final Deadline deadline;
    private final @Nullable RequestLimit limit;
    private final boolean isDirect;
    private final CompletableFuture<R> future = new CompletableFuture<>();
    private final BiConsumer<@Nullable R, @Nullable Throwable> completion;

    /** The peer for the first attempt, by default the leader that was known at the start. */
    @Nullable PeerId firstAsked = retrier.leader().orElse(null);

    /**
     * Creates a call that starts now.
     *
     * @param limit the limit that counts this call, if any
     */
    private Call(
        Target target,
        Retry retry,
        Function<ActorRef<StatusReply<R>>, Request<R>> request,
        Duration timeout,
        @Nullable RequestLimit limit,
        boolean isDirect) {
      this.target = target;
      this.retry = retry;
      this.request = request;
      this.deadline = registry.deadlineAfter(withStartTime(timeout));
      this.limit = limit;
      this.isDirect = isDirect;
      var completing = LocalAsk.completing(future);
      this.completion = isDirect ? completing : TraceContext.wrap(completing);
    }

    void complete(@Nullable R result, @Nullable Throwable failure) {
      if (limit != null) {
        limit.release();
      }
      completion.accept(result, failure);
    }

    /** Converts this call into a request that {@link RequestRetrier} can take over. */
    PendingRequest<R> pending() {
      return new PendingRequest<>(request, target, retry, deadline.nanos(), this);
    }

    /**
     * Makes the first attempt to send the request, without acquiring the retrier's lock. Returns
     * false if the peer cannot be reached or the actor system has terminated.
     */
    boolean trySend(PeerId to) {
      Executor executor = isDirect ? Runnable::run : clientDispatcher;
      return !registry.hasTerminated() && retrier.trySend(to, request, deadline, executor, this);
    }

    /** Receives the outcome of the first attempt. */
    @Override
    public void accept(@Nullable StatusReply<R> reply, @Nullable Throwable failure) {
      var from = requireNonNull(firstAsked);
      var status = peers.replyOrError(from, reply, failure);
      if (status.isSuccess()) {
        complete(status.getValue(), null);
      } else {
        // Hand the failed request to the retrier on another thread. If the leader is in this actor
        // system, this code may run on the leader's thread, which must not wait for the retrier's
        // lock.
        clientDispatcher.execute(() -> retrier.update(it -> onFirstFailure(it, from, status)));
      }
    }

    /** Runs under the retrier's lock. */
    void onFirstFailure(RequestRetrier locked, PeerId from, StatusReply<R> status) {
      locked.addFailed(pending(), from, status);
    }

    long deadlineNanos() {
      return deadline.nanos();
    }

    @Override
    public void succeeded(R result) {
      retrier.completeAfterUpdate(() -> complete(result, null));
    }

    @Override
    public void failed(Throwable failure) {
      retrier.completeAfterUpdate(() -> complete(null, failure));
    }

    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      var reason =
          registry.hasTerminated()
              ? "The actor system "
                  + peers.system().name()
                  + " has terminated, so it can't reach group "
                  + peers.group()
                  + "."
              : peers.whyClosed().get().orElseGet(this::notServedReason);
      if (target == Target.ANY_PEER
          && refusal.filter(it -> !(it instanceof NotLeader)).isPresent()) {
        failed(refusal.get());
        return;
      }
      failed(
          hadNoEffect || retry != Retry.AT_MOST_ONCE
              ? new NotLeader(reason, Optional.empty())
              : new OutcomeUnknown(reason + " The request may still take effect."));
    }

    private String notServedReason() {
      return "No peer of group "
          + peers.group()
          + " "
          + peers.all()
          + " has served the request within "
          + deadline.timeout().toMillis()
          + " ms. "
          + retrier.whyNotServed();
    }
  }

  /**
   * A linearizable read whose first attempt is an {@link OwnPeerRead}. After any failure of that
   * attempt, the leader decides. This includes a failure of the query handler, because the leader
   * may run other code.
   */
  private final class OwnPeerCall<R> extends Call<R> {
    private final ReadMessage<R> message;

    private OwnPeerCall(ReadMessage<R> message, PeerId own, boolean isDirect) {
      super(
          Target.LEADER,
          Retry.IDEMPOTENT,
          replyTo -> message.create(OwnPeerRead.CONSISTENCY, replyTo),
          settings.timeout(),
          reads,
          isDirect);
      this.message = message;
      this.firstAsked = own;
    }

    @Override
    PendingRequest<R> pending() {
      return new PendingRequest<>(
          replyTo -> message.create(ReadConsistency.linearizable(), replyTo),
          Target.LEADER,
          Retry.IDEMPOTENT,
          deadlineNanos(),
          this);
    }

    @Override
    void onFirstFailure(RequestRetrier locked, PeerId from, StatusReply<R> status) {
      forLinearizableReads.avoid(registry.nanoTime());
      locked.add(pending());
    }
  }

  /**
   * A read that is sent to one peer after another until a peer answers it. If the first attempt is
   * late, the retrier takes over, but the reply to that attempt is still accepted.
   */
  private final class AnyPeerCall<R> extends Call<R> implements AttemptWatch.Attempt {
    private final long resendAtNanos = registry.nanoTime() + settings.resendAfter().toNanos();
    private final AtomicBoolean isComplete = new AtomicBoolean();

    /** Guarded by the retrier's lock. */
    private boolean isRetried;

    private AnyPeerCall(
        Function<ActorRef<StatusReply<R>>, Request<R>> request, @Nullable PeerId own) {
      super(Target.ANY_PEER, Retry.UNTIL_DEADLINE, request, settings.timeout(), reads, false);
      this.firstAsked = own;
    }

    @Override
    boolean trySend(PeerId to) {
      var isSent = super.trySend(to);
      if (isSent) {
        anyPeerAttempts.add(this);
      }
      return isSent;
    }

    @Override
    public boolean check() {
      if (isComplete()) {
        return true;
      }
      var isLate = registry.nanoTime() - resendAtNanos >= 0;
      if (isLate) {
        var noReply = new OutcomeUnknown("Peer " + firstAsked + " has not answered yet.");
        accept(StatusReply.error(noReply), null);
      }
      return isLate;
    }

    @Override
    void onFirstFailure(RequestRetrier locked, PeerId from, StatusReply<R> status) {
      var error = status.getError();
      if (!isRetried) {
        isRetried = true;
        super.onFirstFailure(locked, from, status);
      } else if (!(error instanceof NotLeader
          || error instanceof Overloaded
          || error instanceof OutcomeUnknown)) {
        failed(error);
      }
    }

    @Override
    public boolean isComplete() {
      return isComplete.get();
    }

    @Override
    void complete(@Nullable R result, @Nullable Throwable failure) {
      if (isComplete.compareAndSet(false, true)) {
        super.complete(result, failure);
      }
    }
  }
}
