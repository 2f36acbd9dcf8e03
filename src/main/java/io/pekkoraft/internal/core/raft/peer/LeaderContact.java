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
 * that the peer has seen.
 */
public final class LeaderContact {
  private final PeerState state;
  private final PeerSettings settings;
  private final Optional<ManualTimePeers> manualTime;
  private final MailboxClock clock;
  private final RecentDelays recentDelays = new RecentDelays();

  /** When the leader's silence began, in nanoseconds of {@code clock}. */
  private long heardAt;

  /**
   * When this peer last voted, in nanoseconds of {@code clock}; empty once it has heard from a
   * leader.
   */
  private Optional<Long> votedAt = Optional.empty();

  /**
   * The leader that sent the last message; null if the time until that leader's next message must
   * not count as a delay.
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
    resetSilence(); // The peer may have heard from a leader just before a crash.
  }

  /** The clock by which this peer decides whether other peers are silent. */
  public MailboxClock clock() {
    return clock;
  }

  /** Records a message of the leader of the current term. */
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
   * Records a message of a leader of an older term. The time since that leader's previous message
   * counts as a delay if the election timeout can be extended to cover that time. A longer silence
   * suggests that the leader was disconnected, not slow.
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
   * Records that a follower answers again after {@code silence}. The silence counts as a delay if
   * the election timeout covers it or can be extended to cover it. A longer silence suggests that
   * the follower was disconnected, not slow.
   */
  public void followerAnswered(Duration silence) {
    if (settings.electionTimeout().canExtendFor(silence)
        || silence.compareTo(electionTimeout().max()) <= 0) {
      recordDelay(silence.toNanos());
    }
  }

  /**
   * Whether this peer has heard from a leader within the minimum election timeout. An election
   * would then probably disrupt a working leader (thesis §4.2.3).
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

  /** Whether the leader of this term is silent only because a test has moved the time in a jump. */
  boolean hasMissedHeartbeatsInJump() {
    return manualTime.isPresent()
        && lastSender != null
        && lastSender.term().equals(state.term())
        && manualTime.get().isLeading(lastSender.leader());
  }

  /**
   * Adapts the election timeout to a delay of {@code nanos} nanoseconds. A jump of manual time is
   * no sign of a busy machine, so there the timeout stays as configured.
   */
  public void recordDelay(long nanos) {
    if (manualTime.isEmpty()) {
      recentDelays.add(Duration.ofNanos(nanos), clock.now());
    }
  }

  /**
   * The election timeout, adapted to the delays that this peer has seen, and at least as long as a
   * lease promise.
   */
  public ElectionTimeout electionTimeout() {
    return settings
        .electionTimeout()
        .extendedFor(recentDelays.longest(clock.now()))
        .atLeast(Duration.ofNanos(state.promisedLease()));
  }
}
