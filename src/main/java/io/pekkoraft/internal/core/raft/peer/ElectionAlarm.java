package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.internal.core.raft.protocol.PeerDetails.Countdown;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Manages the Pekko timer behind the {@link ElectionTimer}. Using the Pekko timer directly would
 * cause two practical problems.
 *
 * <p>First, each {@code AppendEntries} from the leader restarts the election timer, so a restart
 * must be cheap. Setting the alarm therefore usually only moves a deadline. If the Pekko timer
 * fires before the deadline, the alarm starts that timer again for the remaining time.
 *
 * <p>Second, after a pause of the JVM or of the machine, messages from the leader may be waiting in
 * the mailbox behind the timer's message. To avoid a needless election, the peer handles those
 * messages before the alarm counts as expired.
 */
class ElectionAlarm {
  static final SelfMessage TIMEOUT = new SelfMessage.CheckElectionTimer();

  final ActorRef<RaftMessage> self;
  final TimerScheduler<RaftMessage> timers;
  private final MailboxClock clock;
  private final Supplier<Duration> maxExtraWait;

  /** The time at which the current timeout expires, in nanoseconds of {@code clock}. */
  private long deadline;

  /** The time at which the Pekko timer is due, in nanoseconds of {@code clock}. */
  private long timerDueAt;

  private Duration timeout = Duration.ZERO;
  private boolean isSet;

  /**
   * True if the deadline has passed, but the alarm is letting the peer handle the messages in its
   * mailbox before the alarm expires.
   */
  private boolean isRecheckingMailbox;

  /**
   * Creates an alarm that is not set.
   *
   * @param maxExtraWait supplies the longest time to wait for delayed messages after a pause of the
   *     JVM or the machine
   */
  ElectionAlarm(
      ActorRef<RaftMessage> self,
      TimerScheduler<RaftMessage> timers,
      MailboxClock clock,
      Supplier<Duration> maxExtraWait) {
    this.self = self;
    this.timers = timers;
    this.clock = clock;
    this.maxExtraWait = maxExtraWait;
  }

  /** Makes the alarm expire after {@code timeout}, in place of any earlier deadline. */
  void set(Duration timeout) {
    this.timeout = timeout;
    deadline = clock.now() + timeout.toNanos();
    isRecheckingMailbox = false;
    if (!isSet || deadline - timerDueAt < 0) {
      schedule(timeout);
    }
    isSet = true;
  }

  private void schedule(Duration delay) {
    startTimer(delay);
    clock.timerSet(delay);
    timerDueAt = clock.now() + delay.toNanos();
  }

  void startTimer(Duration delay) {
    timers.startSingleTimer(TIMEOUT, TIMEOUT, delay);
  }

  void cancel() {
    timers.cancel(TIMEOUT);
    isSet = false;
  }

  boolean isSet() {
    return isSet;
  }

  /** The length of the current timeout. */
  Duration timeout() {
    return timeout;
  }

  Optional<Countdown> countdown() {
    var left = Duration.ofNanos(Math.max(0, deadline - clock.now()));
    return isSet ? Optional.of(new Countdown(left, timeout)) : Optional.empty();
  }

  /** Handles the timer's message, and returns whether the alarm has expired. */
  boolean onTimerMessage() {
    if (!isSet) {
      return false; // The alarm was canceled after the message had been sent.
    }
    var lateness = clock.timerFired();
    var left = deadline - clock.now();
    if (left > 0) {
      schedule(Duration.ofNanos(left));
      return false;
    }
    if (!isRecheckingMailbox) {
      recheckMailbox(lateness);
      return false;
    }
    isRecheckingMailbox = false;
    isSet = false;
    return true;
  }

  /**
   * Delays the expiry until the peer has handled the messages that are in its mailbox, by sending
   * the timer's message again. A late timer indicates a pause, after which more messages may
   * arrive. In that case the alarm waits for as long as the timer was late, but at most for {@code
   * maxExtraWait}.
   */
  private void recheckMailbox(Duration lateness) {
    isRecheckingMailbox = true;
    if (lateness.isZero()) {
      self.tell(TIMEOUT);
    } else {
      var wait = Math.min(lateness.toNanos(), maxExtraWait.get().toNanos());
      deadline = clock.now() + wait;
      schedule(Duration.ofNanos(wait));
    }
  }
}
