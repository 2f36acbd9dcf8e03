package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The {@link ElectionAlarm} that a peer uses when a test advances the clock in jumps with Pekko's
 * {@code ManualTime}. A jump fires all due timers without waiting for the leader to send
 * heartbeats, so an ordinary alarm could expire and a healthy group could lose its leader. See
 * {@link ManualTimePeers}.
 */
final class ManualTimeAlarm extends ElectionAlarm {
  private final LeaderContact leaderContact;

  ManualTimeAlarm(
      ActorRef<RaftMessage> self, TimerScheduler<RaftMessage> timers, LeaderContact leaderContact) {
    super(self, timers, leaderContact.clock(), () -> Duration.ZERO);
    this.leaderContact = leaderContact;
  }

  /**
   * Sets the alarm, and always restarts the Pekko timer for the exact deadline. When the deadline
   * moves to a later time, an ordinary alarm keeps its Pekko timer, which fires at the old deadline
   * and is then started again for the remaining time. With {@code ManualTime}, the jump of the
   * clock might be over by then, so the alarm would miss a deadline within that jump. The timeout
   * is rounded down, because the timers of {@code ManualTime} count whole milliseconds.
   */
  @Override
  void set(Duration timeout) {
    cancel();
    super.set(Duration.ofMillis(timeout.toMillis()));
  }

  /**
   * Starts the Pekko timer, or sends the timer's message directly if the delay is zero. With {@code
   * ManualTime}, a timer without a delay could cut short a jump of the clock that is in progress;
   * see {@code SchedulerTimers.atLeastANanosecond}.
   */
  @Override
  void startTimer(Duration delay) {
    if (delay.isZero()) {
      self.tell(TIMEOUT);
    } else {
      super.startTimer(delay);
    }
  }

  /**
   * Handles the timer's message, and returns whether the alarm has expired. If the leader would
   * have sent heartbeats during the jump of the clock, the alarm is set again instead of expiring.
   */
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
