package io.pekkoraft.internal.core.raft.feature.timer;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.leader.ReadabilityCheck;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Puts the commands of due timers through the {@link ReadabilityCheck}, because the entry that
 * fires a timer carries the leader's copy of the command. A timer that a member cannot read is
 * postponed, and so are the timers that are due after it.
 */
final class ReadableTimers {
  private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  private final PeerContext context;
  private final ReadabilityCheck check;
  private final Set<Timer> confirmed = new LinkedHashSet<>();
  private int undecided;
  private long retryAtNanos;
  private @Nullable Timer reported;

  ReadableTimers(PeerContext context, ReadabilityCheck check) {
    this.context = context;
    this.check = check;
    this.retryAtNanos = context.nanoTime();
  }

  boolean isWaiting() {
    return undecided > 0 || context.nanoTime() - retryAtNanos < 0;
  }

  /**
   * Returns the leading timers that may fire now. If there are none, asks the members, and sends
   * {@code CheckTimers} to the peer when they have replied.
   */
  List<Timer> firable(List<Timer> due) {
    var firable = due.stream().takeWhile(it -> confirmed.contains(it) || passes(it)).toList();
    confirmed.clear();
    if (firable.isEmpty()) {
      var asked = due.stream().filter(it -> !isTooLargeToSend(it)).toList();
      undecided = asked.size();
      asked.forEach(
          it -> check.hold(it.command(), commandOf(it), refusal -> onDecided(it, refusal)));
    }
    return firable;
  }

  private boolean passes(Timer timer) {
    return isTooLargeToSend(timer) || check.passes(timer.command(), commandOf(timer));
  }

  /** A timer stores only bytes, whose header does not reveal the subtypes in the command. */
  private @Nullable Object commandOf(Timer timer) {
    try {
      return context.codec().readBack(timer.command());
    } catch (ApplicationFailure reportedWhenApplied) {
      return null;
    }
  }

  /** Each peer applies its own copy of such a command. */
  private boolean isTooLargeToSend(Timer timer) {
    return timer.command().size() > context.settings().proposals().maxCommandBytes();
  }

  private void onDecided(Timer timer, Optional<RaftException> refusal) {
    if (refusal.isEmpty()) {
      confirmed.add(timer);
    } else if (confirmed.isEmpty() && context.nanoTime() - retryAtNanos >= 0) {
      retryAtNanos = context.nanoTime() + RETRY_NANOS;
      if (refusal.get() instanceof CommandRefused refused && !timer.equals(reported)) {
        reported = timer;
        context
            .peerEventLog()
            .log(
                Level.WARN,
                "postpones the timer \"{}\" and all later timers. {}",
                PrintableText.line(timer.name()),
                String.valueOf(refused.getMessage()));
      }
    }
    if (--undecided == 0) {
      context.actor().getSelf().tell(new SelfMessage.CheckTimers());
    }
  }
}
