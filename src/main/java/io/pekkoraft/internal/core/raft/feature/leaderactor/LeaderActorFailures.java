package io.pekkoraft.internal.core.raft.feature.leaderactor;

import io.pekkoraft.Term;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AvoidAsLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.LeaderActorFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.LeaderActorRecovered;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A <em>leader's actor</em> is an actor of the application that runs only on the node of the
 * group's leader. This class remembers which of these actors keep failing on this peer's node, for
 * example because the node cannot reach a database.
 *
 * <p>While this peer leads, the work of a failing actor is not done on any node. A leader with such
 * an actor therefore transfers its leadership ({@link FailingActorTransfer}), and afterwards asks
 * the new leader not to transfer leadership back.
 *
 * <p>A follower does not run the actor, so it cannot find out that the cause has been fixed. The
 * recorded failures therefore expire after an hour. That time doubles whenever the actor fails
 * again after an expiry, so a permanent cause leads to increasingly rare attempts.
 */
public final class LeaderActorFailures implements PeerFeature {
  /**
   * The number of consecutive failures at which an actor is considered to keep failing. {@code
   * LeaderActorSupervisor} restarts a failed actor after a backoff. With the default backoff, five
   * failures in one term normally take at least 3 seconds.
   */
  private static final int MAX_FAILURES = 5;

  private static final Duration FIRST_EXPIRY = Duration.ofHours(1);

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final SortedMap<String, Failures> byActor = new TreeMap<>();

  /** The term in which this peer last sent {@link AvoidAsLeader} to a leader. */
  private Term reportedIn = Term.ZERO;

  private long reportedAtNanos;

  /**
   * The consecutive failures of one leader's actor.
   *
   * @param expiry how long after the last failure the failures expire
   */
  private record Failures(long count, LeaderActorFailed last, long lastAtNanos, Duration expiry) {}

  public LeaderActorFailures(PeerContext context, PeerState state, Outbox outbox) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(LeaderActorFailed.class, this::onFailed);
    handlers.add(LeaderActorRecovered.class, recovered -> byActor.remove(recovered.name()));
  }

  private void onFailed(LeaderActorFailed failed) {
    var now = context.nanoTime();
    var earlier = byActor.getOrDefault(failed.name(), new Failures(0, failed, now, FIRST_EXPIRY));
    var hasExpired = earlier.count() >= MAX_FAILURES && !keepsFailing(earlier);
    var expiry = hasExpired ? earlier.expiry().multipliedBy(2) : earlier.expiry();
    byActor.put(failed.name(), new Failures(earlier.count() + 1, failed, now, expiry));
  }

  private boolean keepsFailing(Failures failures) {
    return failures.count() >= MAX_FAILURES && age(failures).compareTo(failures.expiry()) < 0;
  }

  private Duration age(Failures failures) {
    return Duration.ofNanos(context.nanoTime() - failures.lastAtNanos());
  }

  /**
   * Returns true if a leader's actor keeps failing and has also failed in the current term.
   * Failures in earlier terms are not enough, because an operator may have corrected their cause.
   */
  boolean isFailingInThisTerm() {
    return !byActor.isEmpty() && failingInThisTerm().findAny().isPresent();
  }

  /**
   * Returns true if every leader's actor that is failing in the current term has run successfully
   * on this node in a term later than {@code term}. A run is successful if the actor ran for a
   * minute or stopped itself without failing.
   *
   * <p>The leader calls this method for a follower that has asked not to be made the leader. If the
   * actor has worked here since it failed there, the follower's failures may have come from an
   * outage that affected all nodes and has ended. The leader may then transfer leadership to that
   * follower despite the request.
   *
   * @param term the term of the last failure that the follower has reported
   */
  boolean hasSucceededAfter(Term term) {
    return failingInThisTerm().allMatch(failed -> failed.lastSuccess().isNewerThan(term));
  }

  private Stream<LeaderActorFailed> failingInThisTerm() {
    return failing().filter(failed -> failed.term().equals(state.term()));
  }

  /** Returns the last failure of each leader's actor that keeps failing. */
  private Stream<LeaderActorFailed> failing() {
    return byActor.values().stream().filter(this::keepsFailing).map(Failures::last);
  }

  /**
   * Sends {@link AvoidAsLeader} to the leader if a leader's actor keeps failing on this node. The
   * request is sent before the reply to a new leader's first message, and is repeated at most once
   * per heartbeat interval, because it may be lost.
   */
  @Override
  public void onPeerMessage(PeerMessage message) {
    if (byActor.isEmpty() || !(message instanceof FromLeader)) {
      return;
    }
    var now = context.nanoTime();
    var isDue =
        !reportedIn.equals(state.term())
            || now - reportedAtNanos >= context.settings().heartbeatInterval().toNanos();
    if (!isDue) {
      return;
    }
    var lastFailure = failing().map(LeaderActorFailed::term).max(Comparator.naturalOrder());
    if (lastFailure.isPresent()) {
      reportedIn = state.term();
      reportedAtNanos = now;
      outbox.sendNow(
          message.from(), new AvoidAsLeader(state.id(), state.term(), lastFailure.get()));
    }
  }

  public List<Problem> problems() {
    return byActor.values().stream().filter(this::keepsFailing).map(this::problemOf).toList();
  }

  private Problem problemOf(Failures failures) {
    var text =
        "avoids leadership, because the leader's actor \""
            + failures.last().name()
            + "\" has failed "
            + failures.count()
            + " times in a row on its node, most recently "
            + age(failures).toSeconds()
            + " s ago: "
            + failures.last().reason();
    return Problem.of(Problem.Kind.LEADER_ACTOR_FAILING, text)
        .withAdvice(
            "Correct the cause on that node. This problem ends when the actor has run there for a"
                + " minute, when the node restarts, or after "
                + failures.expiry().toHours()
                + " h without a failure.");
  }
}
