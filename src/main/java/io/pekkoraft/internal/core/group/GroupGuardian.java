package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.MDC;

/**
 * The parent actor of a group's peers in one actor system. It restarts a failed peer after a
 * backoff, unless the peer has detected a {@link SafetyViolation}.
 */
public final class GroupGuardian extends AbstractBehavior<GroupGuardian.Message> {
  private final TimerScheduler<Message> timers;
  private final String group;
  private final Configuration founders;
  private final Supplier<? extends StateMachine<?>> machineFactory;
  private final PeerSettings settings;
  private final Runnable whenStopped;
  private final ExpectedPeers expectedPeers;
  private final Map<ActorRef<?>, PeerId> running = new HashMap<>();

  /** The peers that are being stopped, each with the actions to run once it has stopped. */
  private final Map<PeerId, List<Runnable>> stopping = new HashMap<>();

  private final Map<PeerId, RestartState> restarts = new HashMap<>();

  private int spawnCount;

  public sealed interface Message {}

  /** Stops all peers, and replies when they have stopped. */
  public record Stop(ActorRef<Done> replyTo) implements Message {}

  /** Stops a peer without a leadership transfer, and replies when it has stopped. */
  public record StopPeer(PeerId peer, ActorRef<Done> replyTo) implements Message {}

  /** Starts a peer unless it is running, and replies when it has been started. */
  public record StartPeer(PeerId peer, ActorRef<Done> replyTo) implements Message {}

  private record RestartPeer(PeerId peer) implements Message {}

  /**
   * The number of consecutive failures of a peer, and the {@link SystemClock#nanoTime} of its last
   * start.
   */
  private record RestartState(int consecutiveFailures, long startedNanos) {}

  private GroupGuardian(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      String group,
      SortedSet<PeerId> localPeers,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machineFactory,
      PeerSettings settings,
      Runnable whenStopped) {
    super(context);
    this.timers = timers;
    this.group = group;
    this.founders = founders;
    this.machineFactory = machineFactory;
    this.settings = settings;
    this.whenStopped = whenStopped;
    this.expectedPeers = ExpectedPeers.get(context.getSystem());
    localPeers.forEach(this::spawn);
  }

  /**
   * Returns the behavior of a guardian that spawns the given peers when it starts.
   *
   * @param localPeers the peers to run in this actor system
   * @param founders the initial configuration of the group, which lists its founding members;
   *     {@link Configuration#NONE} if the local peers join an existing group
   */
  public static Behavior<Message> create(
      String group,
      SortedSet<PeerId> localPeers,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machineFactory,
      PeerSettings settings) {
    return create(group, localPeers, founders, machineFactory, settings, () -> {});
  }

  /**
   * Returns the behavior of a guardian that runs {@code whenStopped} after its peers have stopped,
   * and before its parent learns of its termination.
   */
  public static Behavior<Message> create(
      String group,
      SortedSet<PeerId> localPeers,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machineFactory,
      PeerSettings settings,
      Runnable whenStopped) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new GroupGuardian(
                context,
                timers,
                group,
                localPeers,
                founders,
                machineFactory,
                settings,
                whenStopped)));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Stop.class, stop -> Behaviors.stopped(() -> stop.replyTo().tell(Done.done())))
        .onMessage(StopPeer.class, this::onStopPeer)
        .onMessage(StartPeer.class, this::onStartPeer)
        .onMessage(RestartPeer.class, restartPeer -> spawn(restartPeer.peer()))
        .onSignal(PostStop.class, stopped -> onPostStop())
        .onSignal(ChildFailed.class, this::onFailed)
        .onSignal(
            Terminated.class, terminated -> onPeerStopped(running.remove(terminated.getRef())))
        .build();
  }

  private Behavior<Message> onPostStop() {
    restarts.keySet().forEach(peer -> expectedPeers.remove(new PeerKey(group, peer)));
    whenStopped.run();
    return this;
  }

  /**
   * Stops a peer. If the peer is already being stopped, this request is deferred until the peer has
   * stopped, because a {@link StartPeer} that was deferred earlier may start the peer again.
   */
  private Behavior<Message> onStopPeer(StopPeer stop) {
    var peer = stop.peer();
    if (stopping.containsKey(peer)) {
      stopping.get(peer).add(() -> onStopPeer(stop));
      return this;
    }
    timers.cancel(peer);
    expectedPeers.remove(new PeerKey(group, peer));
    stopping.put(peer, new ArrayList<>(List.of(() -> stop.replyTo().tell(Done.done()))));
    running.entrySet().stream()
        .filter(entry -> entry.getValue().equals(peer))
        .findFirst()
        .ifPresentOrElse(
            entry -> {
              PeerRegistry.get(getContext().getSystem()).markLeaving(group, peer);
              getContext().stop(entry.getKey());
            },
            () -> onPeerStopped(peer));
    return this;
  }

  private Behavior<Message> onPeerStopped(PeerId peer) {
    var actions = stopping.remove(peer);
    if (actions != null) {
      actions.forEach(Runnable::run);
    }
    return this;
  }

  private Behavior<Message> onStartPeer(StartPeer start) {
    if (stopping.containsKey(start.peer())) {
      stopping.get(start.peer()).add(() -> onStartPeer(start));
      return this;
    }
    if (!running.containsValue(start.peer())) {
      timers.cancel(start.peer());
      restarts.remove(start.peer());
      spawn(start.peer());
    }
    start.replyTo().tell(Done.done());
    return this;
  }

  private Behavior<Message> spawn(PeerId peer) {
    var initialConfiguration = founders.contains(peer) ? founders : Configuration.NONE;
    var ref =
        getContext()
            .spawn(
                PeerFactory.create(group, peer, initialConfiguration, machineFactory, settings),
                peer + "-" + ++spawnCount,
                RaftDispatchers.PEERS);
    getContext().watch(ref);
    expectedPeers.add(new PeerKey(group, peer));
    running.put(ref, peer);

    var consecutiveFailures =
        restarts.containsKey(peer) ? restarts.get(peer).consecutiveFailures() : 0;
    restarts.put(
        peer,
        new RestartState(consecutiveFailures, SystemClock.of(getContext().getSystem()).nanoTime()));
    return this;
  }

  private Behavior<Message> onFailed(ChildFailed failed) {
    var peer = running.remove(failed.getRef());
    if (stopping.containsKey(peer)) {
      return onPeerStopped(peer);
    }
    var reason = reason(failed.cause());

    if (failed.cause() instanceof SafetyViolation) {
      expectedPeers.recordFailure(new PeerKey(group, peer), reason, Duration.ZERO);
      logAndPublish(new PeerFailed(group, peer, reason, Optional.empty()));
      return this;
    }
    var wait = countFailureAndComputeBackoff(peer);
    // ExpectedPeers provides the last failure of each peer to the diagnostics. After repeated
    // failures, keep reporting the failure for some time after the restart, so that the peer does
    // not appear healthy between two failures.
    var consecutiveFailures = restarts.get(peer).consecutiveFailures();
    var retention =
        consecutiveFailures > 1
            ? wait.plus(settings.limits().restartBackoff().max())
            : Duration.ZERO;
    expectedPeers.recordFailure(new PeerKey(group, peer), reason, retention);
    logAndPublish(new PeerFailed(group, peer, reason, Optional.of(wait)));
    timers.startSingleTimer(peer, new RestartPeer(peer), wait);
    return this;
  }

  private static String reason(Throwable failure) {
    var message = messageOf(failure);
    var rootMessage = messageOf(ExceptionCauses.root(failure));
    return PrintableText.line(
        message.contains(rootMessage) ? message : message + ": " + rootMessage);
  }

  private static String messageOf(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
  }

  private void logAndPublish(PeerFailed event) {
    MDC.put("group", group);
    MDC.put("peer", event.peer().value());
    try {
      if (event.restartIn().isPresent()) {
        getContext().getLog().warn("{}/{} {}", group, event.peer(), event.description());
      } else {
        getContext().getLog().error("{}/{} {}", group, event.peer(), event.description());
      }
    } finally {
      MDC.remove("group");
      MDC.remove("peer");
    }
    getContext().getSystem().eventStream().tell(new EventStream.Publish<>(event));
  }

  /**
   * Counts a failure of the peer and returns the delay before its restart. The backoff doubles with
   * each failure, up to the maximum. It is reset once the peer has run without a failure for as
   * long as the maximum backoff.
   */
  private Duration countFailureAndComputeBackoff(PeerId peer) {
    var backoff = settings.limits().restartBackoff();
    var before = restarts.get(peer);
    var isStable =
        SystemClock.of(getContext().getSystem()).nanoTime() - before.startedNanos()
            > backoff.max().toNanos();
    var consecutiveFailures = isStable ? 0 : before.consecutiveFailures();
    restarts.put(peer, new RestartState(consecutiveFailures + 1, before.startedNanos()));
    return backoff.delayAfterFailure(consecutiveFailures);
  }
}
