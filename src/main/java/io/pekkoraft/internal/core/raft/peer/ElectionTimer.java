package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.internal.core.common.settings.ElectionTimeout;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails.Countdown;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Expires when the peer has not heard from a leader for an election timeout. Each message of the
 * leader restarts the election timer, so a restart must be cheap: it usually only moves the
 * deadline. If the underlying Pekko timer fires before the deadline, that timer is set again for
 * the remaining time. Only a deadline before the Pekko timer sets that timer at once. This takes a
 * timeout that ends earlier than all others since the timer was set, so it happens a few times for
 * each timeout, however many messages arrive.
 */
public final class ElectionTimer {
  private static final SelfMessage TIMEOUT = new SelfMessage.ElectionTimeout();

  /** How much later than this peer another voter is expected to notice that a process has ended. */
  private static final Duration MAX_DETECTION_DELAY = Duration.ofMillis(100);

  private final ActorRef<RaftMessage> self;
  private final TimerScheduler<RaftMessage> timers;
  private final MailboxClock clock;

  /**
   * Whether a test moves the time. The Pekko timer then always fires exactly at the deadline: the
   * jump may be over before this peer could set that timer again for the remaining time.
   */
  private final boolean isTimeManual;

  private final RandomGenerator random;
  private final Supplier<ElectionTimeout> timeout;
  private final IntSupplier rank;

  /** When the current timeout ends, in nanoseconds of {@code clock}. */
  private long deadline;

  /** When the Pekko timer is due, in nanoseconds of {@code clock}. */
  private long timerDueAt;

  /** The duration of the current timeout. */
  private Duration currentTimeout = Duration.ZERO;

  private boolean running;

  /**
   * Whether the deadline has passed, but expiry waits until the peer has handled the messages in
   * its mailbox.
   */
  private boolean recheckingMailbox;

  /**
   * @param timeout supplies the range from which each timeout is drawn
   * @param rank supplies the number of voters with a higher leader priority than this peer
   */
  ElectionTimer(
      ActorRef<RaftMessage> self,
      TimerScheduler<RaftMessage> timers,
      MailboxClock clock,
      boolean isTimeManual,
      RandomGenerator random,
      Supplier<ElectionTimeout> timeout,
      IntSupplier rank) {
    this.self = self;
    this.timers = timers;
    this.clock = clock;
    this.isTimeManual = isTimeManual;
    this.random = random;
    this.timeout = timeout;
    this.rank = rank;
  }

  /**
   * Starts a new random election timeout (§5.2), which is longer if other voters have a higher
   * priority.
   */
  public void restart() {
    var range = timeout.get();
    var wait = range.draw(random).plus(range.priorityDelay(rank.getAsInt()));
    setDeadline(wait);
    if (!running || isTimeManual || deadline - timerDueAt < 0) {
      start(wait);
    }
  }

  /**
   * Restarts the timer for a staggered election, in which the voters become candidates one after
   * the other. The first one waits for half of the minimum timeout: if there is a leader after all,
   * its next message can arrive in this time.
   *
   * @param place how many peers become candidates before this peer
   */
  public void restartStaggered(int place) {
    var current = timeout.get();
    restartStaggered(current, current.min().dividedBy(2), place);
  }

  /**
   * Like {@link #restartStaggered(int)}, after the leader's process has ended. The first candidate
   * waits only until the other voters have noticed the end, because until then they refuse
   * pre-votes.
   *
   * @param configured the election timeout without its extension on a busy machine
   */
  public void restartAfterLeaderEnded(ElectionTimeout configured, int place) {
    var half = configured.min().dividedBy(2);
    restartStaggered(
        configured, half.compareTo(MAX_DETECTION_DELAY) < 0 ? half : MAX_DETECTION_DELAY, place);
  }

  private void restartStaggered(ElectionTimeout firstTimeout, Duration initialWait, int place) {
    var wait =
        firstTimeout
            .staggeredDelay(initialWait, place, timeout.get(), random)
            .plus(firstTimeout.priorityDelay(rank.getAsInt()));
    setDeadline(wait);
    start(wait);
  }

  public void expireNow() {
    setDeadline(Duration.ZERO);
    start(Duration.ZERO);
  }

  private void setDeadline(Duration wait) {
    // The timers of ManualTime count whole milliseconds.
    currentTimeout = isTimeManual ? Duration.ofMillis(wait.toMillis()) : wait;
    deadline = clock.now() + currentTimeout.toNanos();
    recheckingMailbox = false;
  }

  private void start(Duration wait) {
    schedule(wait);
    running = true;
  }

  private void schedule(Duration delay) {
    if (isTimeManual && delay.isZero()) {
      self.tell(TIMEOUT); // See Timers.atLeastANanosecond.
    } else {
      timers.startSingleTimer(TIMEOUT, TIMEOUT, delay);
    }
    clock.timerSet(delay);
    timerDueAt = clock.now() + delay.toNanos();
  }

  /** Starts an election timeout, unless one is running. */
  public void startUnlessRunning() {
    if (!running) {
      restart();
    }
  }

  /** The remaining time of the current timeout; empty if the timer is not running. */
  public Optional<Countdown> countdown() {
    var left = Math.max(0, deadline - clock.now());
    return running
        ? Optional.of(new Countdown(Duration.ofNanos(left), currentTimeout))
        : Optional.empty();
  }

  public void cancel() {
    timers.cancel(TIMEOUT);
    running = false;
  }

  /**
   * Handles the timer's message. After a pause of the JVM or the machine, messages of the leader
   * may wait in the mailbox behind the timer's message, so the peer handles those first. If the
   * timer was late, which indicates a pause, more messages may arrive. The peer then waits for as
   * long as the timer was late, up to the shortest election timeout.
   *
   * @return whether the timer has expired
   */
  public boolean handleTimerMessage() {
    if (!running) {
      return false; // The timer was cancelled after its message had been sent.
    }
    var timerDelay = clock.timerFired();
    var left = deadline - clock.now();
    if (left > 0) {
      schedule(Duration.ofNanos(left));
      return false;
    }
    if (!recheckingMailbox) {
      recheckingMailbox = true;
      if (timerDelay.isZero()) {
        self.tell(TIMEOUT);
      } else {
        var wait = Math.min(timerDelay.toNanos(), timeout.get().min().toNanos());
        deadline = clock.now() + wait;
        schedule(Duration.ofNanos(wait));
      }
      return false;
    }
    recheckingMailbox = false;
    running = false;
    return true;
  }
}
