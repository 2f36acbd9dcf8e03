package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The {@link ElectionAlarm} of a peer whose test moves the time in jumps, with Pekko's {@code
 * ManualTime}. See {@link ManualTimePeers} for the problem that such jumps cause.
 */
final class ManualTimeAlarm extends ElectionAlarm {
  private final LeaderContact leaderContact;

  ManualTimeAlarm(
      ActorRef<RaftMessage> self, TimerScheduler<RaftMessage> timers, LeaderContact leaderContact) {
    super(self, timers, leaderContact.clock(), () -> Duration.ZERO);
    this.leaderContact = leaderContact;
  }

  /**
   * Always sets the Pekko timer to the exact deadline, because a jump may be over before the peer
   * could set the timer again. The timers of {@code ManualTime} count whole milliseconds.
   */
  @Override
  void set(Duration timeout) {
    cancel();
    super.set(Duration.ofMillis(timeout.toMillis()));
  }

  /** A timer without a delay could set the time back: see {@code Timers.atLeastANanosecond}. */
  @Override
  void startTimer(Duration delay) {
    if (delay.isZero()) {
      self.tell(TIMEOUT);
    } else {
      super.startTimer(delay);
    }
  }

  /** The alarm does not expire if the leader would have sent heartbeats during the jump. */
  @Override
  boolean onTimerMessage() {
    var hasExpired = super.onTimerMessage();
    if (hasExpired && leaderContact.hasMissedHeartbeatsInJump()) {
      set(leaderContact.electionTimeout().max());
      return false;
    }
    return hasExpired;
  }
}
