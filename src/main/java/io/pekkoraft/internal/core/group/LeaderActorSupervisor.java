package io.pekkoraft.internal.core.group;

import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.LeaderReady;
import io.pekkoraft.internal.core.common.settings.InternalLimits.Backoff;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.protocol.LeadershipPeriod;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.GetLeadership;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.LeaderActorFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.LeaderActorRecovered;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.actor.ActorInitializationException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The parent of a leader's actor. It runs that actor during each {@link LeadershipPeriod} of a peer
 * of one group in this actor system, whoever has spawned the peer. It starts an actor only when the
 * previous one has terminated, and restarts a failed one after a backoff. It reports the failures
 * to the peer, which gives up its leadership if they continue.
 */
public final class LeaderActorSupervisor extends AbstractBehavior<Object> {
  /**
   * The time for which an actor must run until its earlier failures no longer count. An actor that
   * cannot reach its database often fails only after a timeout of 10 or 30 seconds.
   */
  private static final Duration RECOVERY_TIME = Duration.ofMinutes(1);

  private final TimerScheduler<Object> timers;
  private final Spec spec;

  /** Those that have not ended. There can be several if several peers run in this actor system. */
  private final List<LeadershipPeriod> leaderships = new ArrayList<>();

  /** The one with the newest term, for which the actor should run. */
  private Optional<LeadershipPeriod> current = Optional.empty();

  /** The actor, from its start until it has terminated. */
  private Optional<ActorRef<?>> child = Optional.empty();

  /** Whether the actor has yet to be started, or restarted, for the {@link #current} leadership. */
  private boolean isStartDue;

  /** The peers that have been told of a failure, and not yet of a recovery. */
  private final Set<ActorRef<RaftMessage>> peersWithFailures = new LinkedHashSet<>();

  private int consecutiveFailures;
  private long startedAtNanos;
  private Term startedIn = Term.ZERO;

  /** See {@link LeaderActorFailed#lastSuccess}. */
  private Term lastSuccess = Term.ZERO;

  /**
   * What to run.
   *
   * @param name the name of the leader's actor
   * @param whenStopped called when the supervisor and its child have stopped
   */
  public record Spec(
      String group,
      String name,
      Function<Term, ? extends Behavior<?>> behavior,
      Backoff backoff,
      Runnable whenStopped) {}

  public enum Message {
    /** Stops the actor for good. */
    STOP,
    /** The backoff has ended. */
    RESTART,
    /** The actor has run for the recovery time. */
    RECOVERED
  }

  private record LeadershipEnded(LeadershipPeriod leadership) {}

  private LeaderActorSupervisor(
      ActorContext<Object> context, TimerScheduler<Object> timers, Spec spec) {
    super(context);
    this.timers = timers;
    this.spec = spec;
    // Unlike the typed event stream, the classic one has subscribed when the call returns. So a
    // peer is either ready when it is asked, or publishes its event later.
    var events = context.getSystem().classicSystem().eventStream();
    events.subscribe(Adapter.toClassic(context.getSelf()), LeaderReady.class);
    askLocalPeers();
  }

  public static Behavior<Message> create(Spec spec) {
    return Behaviors.<Object>setup(
            context ->
                Behaviors.withTimers(timers -> new LeaderActorSupervisor(context, timers, spec)))
        .narrow();
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder()
        .onMessage(LeaderReady.class, this::onLeaderReady)
        .onMessage(LeadershipPeriod.class, this::onLeadership)
        .onMessage(LeadershipEnded.class, this::onLeadershipEnded)
        .onMessageEquals(Message.RESTART, this::onRestart)
        .onMessageEquals(Message.RECOVERED, this::onRecovered)
        .onMessageEquals(Message.STOP, Behaviors::stopped)
        .onSignal(Terminated.class, this::onChildTerminated)
        .onSignal(PostStop.class, stopped -> onPostStop())
        .build();
  }

  private Behavior<Object> onLeaderReady(LeaderReady event) {
    if (event.group().equals(spec.group())) {
      askLocalPeers();
    }
    return this;
  }

  private void askLocalPeers() {
    var registry = PeerRegistry.get(getContext().getSystem());
    var request = new GetLeadership(getContext().getSelf().narrow());
    registry.peersOf(spec.group()).stream()
        .flatMap(peer -> registry.find(spec.group(), peer).stream())
        .forEach(peer -> peer.tell(request));
  }

  private Behavior<Object> onLeadership(LeadershipPeriod leadership) {
    if (!leaderships.contains(leadership)) {
      leaderships.add(leadership);
      getContext().watchWith(leadership.sentinel(), new LeadershipEnded(leadership));
    }
    return followNewestLeadership();
  }

  private Behavior<Object> onLeadershipEnded(LeadershipEnded ended) {
    // Older ones have ended too, although their leaders have not noticed it yet.
    leaderships.removeIf(other -> !other.term().isNewerThan(ended.leadership().term()));
    return followNewestLeadership();
  }

  private Behavior<Object> followNewestLeadership() {
    var newest = leaderships.stream().max(Comparator.comparing(LeadershipPeriod::term));
    if (newest.equals(current)) {
      return this;
    }
    current = newest;
    consecutiveFailures = 0;
    timers.cancel(Message.RESTART);
    timers.cancel(Message.RECOVERED);
    child.ifPresent(getContext()::stop);
    isStartDue = true;
    return startIfDue();
  }

  private Behavior<Object> onRestart() {
    isStartDue = true;
    return startIfDue();
  }

  private Behavior<Object> startIfDue() {
    if (isStartDue && child.isEmpty() && current.isPresent()) {
      var term = current.get().term();
      // The function runs in the child, so that its exception is a failure of the child.
      ActorRef<?> spawned = getContext().spawn(Behaviors.setup(it -> behavior(term)), spec.name());
      getContext().watch(spawned);
      child = Optional.of(spawned);
      isStartDue = false;
      startedAtNanos = nanoTime();
      startedIn = term;
      if (!peersWithFailures.isEmpty()) {
        timers.startSingleTimer(Message.RECOVERED, RECOVERY_TIME);
      }
    }
    return this;
  }

  @SuppressWarnings("unchecked") // The supervisor sends its child no messages.
  private Behavior<Object> behavior(Term term) {
    return (Behavior<Object>) spec.behavior().apply(term);
  }

  /** An actor that has stopped itself without a failure is done for this leadership. */
  private Behavior<Object> onChildTerminated(Terminated terminated) {
    child = Optional.empty();
    timers.cancel(Message.RECOVERED);
    var hasCompleted = !(terminated instanceof ChildFailed) && !isStartDue;
    if (hasCompleted || nanoTime() - startedAtNanos >= RECOVERY_TIME.toNanos()) {
      lastSuccess = startedIn;
    }
    if (terminated instanceof ChildFailed failed && !isStartDue) {
      reportFailure(current.orElseThrow(), failed.cause());
      restartAfterBackoff(failed.cause());
    } else if (hasCompleted) {
      onRecovered();
    }
    return startIfDue();
  }

  private void reportFailure(LeadershipPeriod leadership, Throwable failure) {
    // Pekko wraps an exception that is thrown while an actor starts.
    var cause =
        failure instanceof ActorInitializationException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    peersWithFailures.add(leadership.peer());
    leadership
        .peer()
        .tell(new LeaderActorFailed(spec.name(), leadership.term(), cause.toString(), lastSuccess));
  }

  private Behavior<Object> onRecovered() {
    peersWithFailures.forEach(peer -> peer.tell(new LeaderActorRecovered(spec.name())));
    peersWithFailures.clear();
    return this;
  }

  private void restartAfterBackoff(Throwable cause) {
    if (nanoTime() - startedAtNanos > spec.backoff().max().toNanos()) {
      consecutiveFailures = 0;
    }
    var wait = spec.backoff().delayAfterFailure(consecutiveFailures++);
    getContext()
        .getLog()
        .warn(
            "The leader's actor {} of group {} has failed, and will be restarted in {} ms: {}",
            spec.name(),
            spec.group(),
            wait.toMillis(),
            cause.toString());
    timers.startSingleTimer(Message.RESTART, wait);
  }

  private long nanoTime() {
    return SystemClock.of(getContext().getSystem()).nanoTime();
  }

  private Behavior<Object> onPostStop() {
    onRecovered();
    spec.whenStopped().run();
    return this;
  }
}
