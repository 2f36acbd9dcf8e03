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
 * Supervises a <em>leader's actor</em>: an actor of the application that is meant to run on a node
 * only while a peer on that node leads a given group. The public {@code LeaderActor} class creates
 * one supervisor for each such actor.
 *
 * <p>The supervisor runs the actor as its child during each {@link LeadershipPeriod} of any of the
 * group's peers in this actor system, regardless of who spawned the peer. It starts a new child
 * only after the previous child has terminated, and restarts a failed child after a backoff. It
 * also reports the failures to the leading peer, which tries to transfer its leadership if they
 * continue.
 */
public final class LeaderActorSupervisor extends AbstractBehavior<Object> {
  /**
   * How long the leader's actor must run before its earlier failures no longer count. The time is
   * long because an actor that cannot reach its database often fails only after a timeout of 10 or
   * 30 seconds.
   */
  private static final Duration RECOVERY_TIME = Duration.ofMinutes(1);

  private final TimerScheduler<Object> timers;
  private final Spec spec;

  /**
   * The leadership periods that are not known to have ended. There can be more than one if several
   * peers of the group run in this actor system.
   */
  private final List<LeadershipPeriod> leaderships = new ArrayList<>();

  /**
   * The leadership period for which the leader's actor should run, which is the period with the
   * newest term. Empty if {@link #leaderships} is empty.
   */
  private Optional<LeadershipPeriod> current = Optional.empty();

  /** The leader's actor, from the time it is spawned until its termination has been signaled. */
  private Optional<ActorRef<?>> child = Optional.empty();

  /**
   * True if the leader's actor is to be started, or restarted, as soon as there is a {@link
   * #current} leadership period and the previous child has terminated.
   */
  private boolean isStartDue;

  /**
   * The peers to which this supervisor has reported a failure of the leader's actor, but not yet a
   * recovery.
   */
  private final Set<ActorRef<RaftMessage>> peersWithFailures = new LinkedHashSet<>();

  private int consecutiveFailures;
  private long startedAtNanos;
  private Term startedIn = Term.ZERO;

  /**
   * The latest term in which the leader's actor ran for at least {@link #RECOVERY_TIME} or stopped
   * itself without failing. The value is updated when the actor terminates. It is reported in
   * {@link LeaderActorFailed#lastSuccess}. A leader on this node normally does not transfer its
   * leadership to a follower on whose node the actor keeps failing, but it may do so if those
   * failures happened in terms before {@code lastSuccess}.
   */
  private Term lastSuccess = Term.ZERO;

  /**
   * Describes the leader's actor that a supervisor runs.
   *
   * @param name the name of the leader's actor
   * @param behavior creates the actor's behavior for the term in which the local peer leads
   * @param backoff determines the delay before a failed actor is restarted
   * @param whenStopped called when the supervisor and its child have stopped
   */
  public record Spec(
      String group,
      String name,
      Function<Term, ? extends Behavior<?>> behavior,
      Backoff backoff,
      Runnable whenStopped) {}

  public enum Message {
    /** Stops the supervisor and the leader's actor permanently. */
    STOP,
    /**
     * A timer message: the backoff after a failure has elapsed, so the leader's actor can be
     * restarted.
     */
    RESTART,
    /**
     * A timer message: the leader's actor has run for so long that its earlier failures no longer
     * count.
     */
    RECOVERED
  }

  private record LeadershipEnded(LeadershipPeriod leadership) {}

  private LeaderActorSupervisor(
      ActorContext<Object> context, TimerScheduler<Object> timers, Spec spec) {
    super(context);
    this.timers = timers;
    this.spec = spec;
    // Subscribe through the classic event stream, because there, unlike in the typed API, the
    // subscription is in effect when the call returns. No leader can then be missed. A leader
    // publishes LeaderReady when its LeadershipPeriod begins, so it either replies to the request
    // below with that period, or publishes the event later.
    var events = context.getSystem().classicSystem().eventStream();
    events.subscribe(Adapter.toClassic(context.getSelf()), LeaderReady.class);
    askLocalPeers();
  }

  public static Behavior<Message> create(Spec spec) {
    return Behaviors.<Object>setup(context ->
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
    // Also remove the periods of older terms. They are over too, even if their leaders have not
    // noticed yet.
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
      // Call the application's function inside the child, so that an exception from the function
      // counts as a failure of the child.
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

  // The cast is safe because the supervisor sends no messages to its child.
  @SuppressWarnings("unchecked")
  private Behavior<Object> behavior(Term term) {
    return (Behavior<Object>) spec.behavior().apply(term);
  }

  /**
   * Handles the termination of the leader's actor. A failed actor is restarted after a backoff if
   * its leadership period continues. An actor that stopped itself without failing has completed its
   * work, and is not started again in the same leadership period.
   */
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
