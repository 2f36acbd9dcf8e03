package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.LocalAsk.Deadline;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.group.client.ClientEvent.PeerReply;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.core.group.client.RequestRetrier;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The {@link RequestRetrier} of a {@link LeaderRouter}, with the lock that lets all callers share
 * it. Messages are sent and futures are completed after the lock is released, because serialization
 * takes time and callbacks may block. What the retrier knows about the leader can be read without
 * the lock.
 */
@NullMarked
final class SharedRetrier {
  private final GroupPeers peers;
  private final PeerRegistry registry;
  private final RequestRetrier retrier;
  private final ExecutionContextExecutor clientDispatcher;

  /** The messages to send when the lock is released. */
  private List<Runnable> toSend = new ArrayList<>();

  /** The futures to complete when the lock is released. */
  private List<Runnable> toComplete = new ArrayList<>();

  /** One instance, so that it can be removed from the registry again. */
  private final Runnable terminationTask = this::onTermination;

  private boolean isTickScheduled;

  private volatile Optional<PeerId> leader = Optional.empty();

  /** True if {@link #leader} was on another node when it became known. This is only a hint. */
  private volatile boolean isLeaderRemote;

  /** True if a leader has been known at any time. */
  private volatile boolean hasKnownLeader;

  SharedRetrier(GroupPeers peers, PeerSettings settings) {
    this.peers = peers;
    this.registry = PeerRegistry.get(peers.system());
    this.clientDispatcher = RaftDispatchers.clients(peers.system());
    this.retrier =
        new RequestRetrier(
            new ClientSetup(
                peers.group(),
                peers::all,
                settings,
                new DeferredTransport(),
                registry::nanoTime,
                new SplittableRandom(ThreadLocalRandom.current().nextLong())),
            this::onPeerReply,
            this::scheduleTick);
  }

  Optional<PeerId> leader() {
    return leader;
  }

  boolean isLeaderRemote() {
    return isLeaderRemote;
  }

  boolean hasKnownLeader() {
    return hasKnownLeader;
  }

  /** Queues a completion until the lock is released. Must be called within {@link #update}. */
  void completeAfterUpdate(Runnable completion) {
    toComplete.add(completion);
  }

  /** Must be called within {@link #update}. */
  String whyNotServed() {
    return retrier.whyNotServed();
  }

  /**
   * Runs {@code change} while holding the lock. After releasing the lock, sends the messages and
   * completes the futures that the change has queued.
   */
  void update(Consumer<RequestRetrier> change) {
    List<Runnable> messages;
    List<Runnable> results;
    synchronized (this) {
      change.accept(retrier);
      updateTerminationTask();
      if (!leader.equals(retrier.leader())) {
        leader = retrier.leader();
        isLeaderRemote = leader.isPresent() && !peers.isLocal(leader.get());
      }
      if (leader.isPresent()) {
        hasKnownLeader = true;
      }
      messages = toSend;
      toSend = new ArrayList<>();
      results = toComplete;
      toComplete = new ArrayList<>();
    }
    messages.forEach(Runnable::run);
    for (var i = 1; i < results.size(); i++) {
      // Complete only the first future on this thread and hand the others to the dispatcher,
      // because a callback of one future may block until another of these futures completes.
      clientDispatcher.execute(results.get(i));
    }
    results.stream().findFirst().ifPresent(Runnable::run);
  }

  /**
   * Keeps {@link #terminationTask} registered while requests are pending, because timers no longer
   * fire after termination. Fails the pending requests if the actor system has already terminated.
   */
  private void updateTerminationTask() {
    if (retrier.size() == 0) {
      registry.terminationTasks().remove(terminationTask);
      return;
    }
    // Add the task before the check below, so that a concurrent termination is not missed.
    registry.terminationTasks().add(terminationTask);
    if (registry.hasTerminated()) {
      retrier.stop();
    }
  }

  /** An update detects the termination, and fails the pending requests. */
  private void onTermination() {
    update(_ -> {});
  }

  private void onPeerReply(PeerReply reply) {
    update(it -> it.answered(reply));
  }

  private void scheduleTick() {
    if (isTickScheduled) {
      return;
    }
    isTickScheduled = true;
    afterBackoff(this::tick);
  }

  void afterBackoff(Runnable task) {
    SchedulerTimers.once(
        peers.system().scheduler(), InternalLimits.RETRY_BACKOFF, task, clientDispatcher);
  }

  private void tick() {
    update(_ -> {
      isTickScheduled = false;
      retrier.tick();
    });
  }

  /**
   * Sends a request to a peer, and passes the reply, a timeout or an exception from sending to
   * {@code onReply}.
   *
   * @return false if the peer cannot be reached, in which case {@code onReply} is not called
   */
  <R> boolean trySend(
      PeerId to,
      Function<ActorRef<StatusReply<R>>, Request<R>> request,
      Deadline deadline,
      Executor executor,
      BiConsumer<@Nullable StatusReply<R>, @Nullable Throwable> onReply) {
    try {
      return registry.ask(peers.group(), to, request, deadline, executor, onReply);
    } catch (RuntimeException e) { // Sending can throw while the actor system is terminating.
      onReply.accept(StatusReply.error(e), null);
      return true;
    }
  }

  /**
   * The transport that the {@link RequestRetrier} uses. The retrier runs under the lock, so this
   * transport only queues each request, and {@link #update} sends it after releasing the lock.
   */
  private final class DeferredTransport implements PeerTransport {
    @Override
    public Optional<String> whyUnreachable(PeerId peer) {
      return peers.whyUnreachable(peer);
    }

    @Override
    public Optional<String> closedReason() {
      return peers.closedReason();
    }

    @Override
    public boolean isLocal(PeerId peer) {
      return peers.isLocal(peer);
    }

    @Override
    public <A> boolean ask(
        PeerId to,
        Function<ActorRef<StatusReply<A>>, Request<A>> request,
        Duration timeout,
        Consumer<StatusReply<A>> onReply) {
      if (!peers.isReachable(to)) {
        return false;
      }
      toSend.add(() -> {
        if (!trySend(
            to,
            request,
            registry.deadlineAfter(timeout),
            clientDispatcher,
            (reply, failure) -> onReply.accept(peers.replyOrError(to, reply, failure)))) {
          onReply.accept(StatusReply.error(new NotLeader(Optional.empty())));
        }
      });
      return true;
    }
  }
}
