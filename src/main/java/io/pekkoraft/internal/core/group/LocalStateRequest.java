package io.pekkoraft.internal.core.group;

import io.pekkoraft.LocalState;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.raft.protocol.CaptureState;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * One call of {@code RaftGroup.localState}. It asks the peers of this actor system in turn, until
 * one hands out its state or the time is over. {@link LeaderRouter} does not suit this request,
 * because it serializes queries and follows redirects to other nodes.
 */
@NullMarked
public final class LocalStateRequest<S> {
  private final GroupPeers peers;
  private final LeaderRouter router;
  private final PeerRegistry registry;
  private final ExecutionContextExecutor callbacks;
  private final Class<S> type;
  private final ReadConsistency consistency;
  private final Duration timeout;
  private final Duration resendAfter;
  private final long deadlineNanos;
  private final CompletableFuture<LocalState<S>> result = new CompletableFuture<>();
  private final AtomicReference<@Nullable RequestLimit> counted = new AtomicReference<>();

  /**
   * The last refusal, which explains more than the timeout of an attempt just before the deadline.
   */
  private volatile Optional<RaftException> lastRefusal = Optional.empty();

  public LocalStateRequest(
      GroupPeers peers,
      LeaderRouter router,
      PeerSettings.Client settings,
      Class<S> type,
      ReadConsistency consistency) {
    this.peers = peers;
    this.router = router;
    this.registry = PeerRegistry.get(peers.system());
    this.callbacks = RaftDispatchers.clients(peers.system());
    this.type = type;
    this.consistency = consistency;
    this.timeout = router.withStartTime(settings.timeout());
    this.resendAfter = settings.resendAfter();
    this.deadlineNanos = registry.nanoTime() + timeout.toNanos();
  }

  /** Starts the request, or fails at once if {@code limit} has been reached. */
  public CompletionStage<LocalState<S>> run(RequestLimit limit) {
    if (!limit.tryAcquire()) {
      return CompletableFuture.failedFuture(limit.refusal());
    }
    counted.set(limit);
    // Timers do not fire after the actor system has terminated.
    Runnable onTermination = () -> fail(notServed("The actor system has terminated."));
    registry.terminationTasks().add(onTermination);
    var _ =
        result.whenComplete((_, _) -> {
          uncount(); // The caller may have canceled the future.
          registry.terminationTasks().remove(onTermination);
        });
    if (registry.hasTerminated()) {
      onTermination.run();
    } else {
      attempt(0);
    }
    return result;
  }

  private void attempt(int number) {
    List<PeerId> all = peers.all();
    List<PeerId> local = all.stream().filter(peers::isLocal).toList();
    if (local.isEmpty()) {
      var refusal =
          peers.closedReason().<RaftException>map(this::notServed).orElseGet(this::noPeer);
      // A peer without a known other node may be starting or restarting here.
      if (!all.isEmpty() && all.stream().allMatch(this::isOnOtherNode)) {
        fail(refusal);
      } else {
        retry(number, refusal);
      }
      return;
    }
    Optional<PeerId> leader = router.leader().filter(it -> number == 0 && local.contains(it));
    PeerId peer = leader.orElse(local.get(number % local.size()));
    registry
        .find(peers.group(), peer)
        .ifPresentOrElse(
            actor -> ask(actor, leader.isPresent(), number), () -> retry(number, noPeer()));
  }

  private boolean isOnOtherNode(PeerId peer) {
    return registry.remoteNodeOf(peers.group(), peer).isPresent();
  }

  private void ask(ActorRef<RaftMessage> peer, boolean isLeader, int number) {
    // A follower read has the guarantee of the levels that only a leader serves.
    var needsLeader =
        consistency instanceof ReadConsistency.Linearizable
            || consistency instanceof ReadConsistency.Lease;
    ReadConsistency level = needsLeader && !isLeader ? ReadConsistency.follower() : consistency;
    var query = new CaptureState(state -> callbacks.execute(() -> complete(state)));
    long wait = Math.clamp(deadlineNanos - registry.nanoTime(), 1, resendAfter.toNanos());
    var _ =
        LocalAsk.<RaftMessage, StatusReply<Done>>ask(
                peers.system(),
                peer,
                replyTo -> new Read<>(query, level, replyTo),
                Duration.ofNanos(wait))
            .whenComplete((reply, _) -> onReply(reply, number));
  }

  private void onReply(@Nullable StatusReply<Done> reply, int number) {
    if (reply == null) {
      retry(
          number,
          lastRefusal
              .filter(it -> !(it instanceof CommandRefused))
              .orElseGet(() -> notServed("The peer has not answered.")));
    } else if (reply.isError()) {
      switch (reply.getError()) {
        case NotLeader refusal -> retry(number, notServed(String.valueOf(refusal.getMessage())));
        case Overloaded refusal -> retry(number, refusal);
        case Throwable failure -> fail(failure);
      }
    }
  }

  private void retry(int number, RaftException refusal) {
    lastRefusal = Optional.of(refusal);
    if (registry.nanoTime() - deadlineNanos >= 0) {
      fail(refusal);
    } else if (!result.isDone()) {
      SchedulerTimers.once(
          peers.system().scheduler(),
          InternalLimits.RETRY_BACKOFF,
          () -> attempt(number + 1),
          callbacks);
    }
  }

  private void complete(CaptureState.Captured captured) {
    uncount();
    Object state = captured.state();
    if (!type.isInstance(state)) {
      fail(
          new IllegalArgumentException(
              "The state of group "
                  + peers.group()
                  + " is a "
                  + state.getClass().getName()
                  + ", not a "
                  + type.getName()
                  + "."));
    } else if (result.complete(
        new FrozenState<>(type.cast(state), captured.index(), captured.release()))) {
      return;
    }
    captured.release().run();
  }

  private void fail(Throwable failure) {
    uncount();
    result.completeExceptionally(failure);
  }

  private void uncount() {
    RequestLimit limit = counted.getAndSet(null);
    if (limit != null) {
      limit.release();
    }
  }

  private NotLeader notServed(String cause) {
    return new NotLeader(
        "No peer of group "
            + peers.group()
            + " on this node has handed out its state within "
            + SettingsReader.text(timeout)
            + ". "
            + cause,
        Optional.empty());
  }

  private CommandRefused noPeer() {
    return new CommandRefused(
        CommandRefused.Reason.NO_LOCAL_STATE,
        "This node runs no peer of group "
            + peers.group()
            + ", so it has no local state. Send a query with read instead.");
  }
}
