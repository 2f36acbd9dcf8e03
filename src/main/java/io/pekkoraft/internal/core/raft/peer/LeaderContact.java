package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.ElectionTimeout;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import io.pekkoraft.internal.core.raft.rules.election.RecentDelays;
import java.time.Duration;
import java.util.Optional;

/**
 * Records when this peer last heard from a leader, and adapts the election timeout to the delays
 * that the peer has observed.
 *
 * <p>The time of the last contact lets the peer reject an election that would disrupt a working
 * leader (thesis §4.2.3). The adaptation helps to prevent needless elections on a busy machine,
 * where a healthy leader's heartbeats can arrive later than the configured timeout. A
 * <em>delay</em> is the time between two messages of the same leader, the time for which a follower
 * did not answer, the duration of an election that this peer has won, or the lateness of one of the
 * peer's own timers.
 */
public final class LeaderContact {
  private final PeerState state;
  private final PeerSettings settings;
  private final Optional<ManualTimePeers> manualTime;
  private final MailboxClock clock;
  private final RecentDelays recentDelays = new RecentDelays();

  /**
   * The time at which this peer last heard from a leader, or at which it started if it has not
   * heard from a leader yet, in nanoseconds of {@code clock}.
   */
  private long heardAt;

  /**
   * The time at which this peer last voted, in nanoseconds of {@code clock}; empty if it has not
   * voted since it started or last heard from a leader.
   */
  private Optional<Long> votedAt = Optional.empty();

  /**
   * The leader from which this peer last accepted a message, and that leader's term. Null before
   * the first such message, and after {@link #heardDeposedLeader} has recorded a delay, so that the
   * same silence is not recorded twice.
   */
  private Sender lastSender;

  private record Sender(Term term, PeerId leader) {}

  LeaderContact(PeerContext context, PeerState state) {
    this.state = state;
    this.settings = context.settings();
    this.manualTime = context.manualTime();
    this.clock =
        manualTime.isPresent()
            ? MailboxClock.neverStopping(context::nanoTime)
            : new MailboxClock(context::nanoTime, context.usualTimerDelay(), this::recordDelay);
    // Count the start as contact: the peer may have heard from a leader just before a crash.
    resetSilence();
  }

  /**
   * Returns the clock with which this peer measures how long other peers have been silent. The
   * clock normally stops while a timer is overdue because this peer is too busy to read its
   * mailbox.
   */
  public MailboxClock clock() {
    return clock;
  }

  /**
   * Records a message from the leader of the current term. The time since that leader's previous
   * message in this term is recorded as a delay.
   */
  public void heard(PeerId leader) {
    var sender = new Sender(state.term(), leader);
    if (sender.equals(lastSender)) {
      recordDelay(clock.now() - heardAt);
    }
    lastSender = sender;
    votedAt = Optional.empty();
    resetSilence();
  }

  /** Restarts the measurement of the leader's silence, without recording a delay. */
  private void resetSilence() {
    heardAt = clock.now();
  }

  /**
   * Records a message from a leader of an older term. If the last message that this peer accepted
   * from any leader had the same sender and term, the time since that accepted message is recorded
   * as a delay, at most once. No delay is recorded if the minimum election timeout cannot be
   * extended to twice that time. Such a long silence suggests that the leader was disconnected
   * rather than slow.
   */
  public void heardDeposedLeader(Term inTerm, PeerId leader) {
    var silence = Duration.ofNanos(clock.now() - heardAt);
    if (new Sender(inTerm, leader).equals(lastSender)
        && settings.electionTimeout().canExtendFor(silence)) {
      recordDelay(silence.toNanos());
      lastSender = null;
    }
  }

  /**
   * Records, on a leader, that a follower has answered again after it was silent for {@code
   * silence}. The silence is recorded as a delay if it is within the current maximum election
   * timeout, or if the minimum election timeout can be extended to twice the silence. A longer
   * silence suggests that the follower was disconnected rather than slow.
   */
  public void followerAnswered(Duration silence) {
    if (settings.electionTimeout().canExtendFor(silence)
        || silence.compareTo(electionTimeout().max()) <= 0) {
      recordDelay(silence.toNanos());
    }
  }

  /**
   * Whether this peer has heard from a leader, or has started, within the minimum election timeout.
   * An election would then probably disrupt a working leader (thesis §4.2.3). In a test, the result
   * is also true if {@link #hasMissedHeartbeatsInJump} is true.
   */
  public boolean isRecent() {
    return clock.now() - heardAt < electionTimeout().min().toNanos() || hasMissedHeartbeatsInJump();
  }

  public void voted() {
    votedAt = Optional.of(clock.now());
  }

  /**
   * Whether this peer has voted within the minimum election timeout, and has not heard from a
   * leader since. Another election would then probably only depose the winner, whose first
   * heartbeat has not arrived yet.
   */
  public boolean hasJustVoted() {
    return votedAt
        .filter(then -> clock.now() - then < electionTimeout().min().toNanos())
        .isPresent();
  }

  /**
   * Returns whether a test controls the clock with {@code ManualTime}, and the leader that this
   * peer has heard from in the current term is still leading and reachable. If that leader appears
   * silent, the test has only advanced the clock in a jump, and the leader would have sent
   * heartbeats in real time.
   */
  boolean hasMissedHeartbeatsInJump() {
    return manualTime.isPresent()
        && lastSender != null
        && lastSender.term().equals(state.term())
        && manualTime.get().isLeading(lastSender.leader());
  }

  /**
   * Adapts the election timeout to an observed delay of {@code nanos} nanoseconds. Does nothing if
   * a test controls the clock with {@code ManualTime}, because a jump of that clock does not
   * indicate a busy machine.
   */
  public void recordDelay(long nanos) {
    if (manualTime.isEmpty()) {
      recentDelays.add(Duration.ofNanos(nanos), clock.now());
    }
  }

  /**
   * Returns the current range of the election timeout. The configured range is extended, up to a
   * limit, to cover the delays that this peer has recently observed. The timeout is also at least
   * as long as the {@linkplain LeasePromise lease that the peer has promised} to a leader.
   */
  public ElectionTimeout electionTimeout() {
    return settings
        .electionTimeout()
        .extendedFor(recentDelays.longest(clock.now()))
        .atLeast(Duration.ofNanos(state.promisedLease()));
  }
}
