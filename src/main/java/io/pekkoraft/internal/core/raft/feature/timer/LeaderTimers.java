package io.pekkoraft.internal.core.raft.feature.timer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.leader.LeaderCommands;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.time.Duration;
import org.slf4j.event.Level;

/**
 * Appends an entry for each timer of the state machine that is due. One actor timer expires when
 * the earliest of them is due.
 *
 * <p>A peer that restarts knows only the time up to the last stamp in its log. So while a timer
 * with a delay is pending, an idle leader appends a stamp after a tenth of the time that this timer
 * still had to wait, but at most once a second and at least once a minute. Timers with an instant
 * need no such stamps.
 */
public final class LeaderTimers implements PeerFeature {
  private static final SelfMessage CHECK = new SelfMessage.CheckTimers();
  private static final int MIN_BATCH = 1024;
  private static final long MIN_STAMP_INTERVAL_MILLIS = 1000;
  private static final long MAX_STAMP_INTERVAL_MILLIS = 60_000;
  private static final int STAMPS_PER_WAIT = 10;

  /** The wall clock can jump past an instant without notice, so the leader reads it this often. */
  private static final long WALL_CLOCK_CHECK_MILLIS = 1000;

  private static final long NEVER = Long.MAX_VALUE;

  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final Replicator replicator;
  private final LeaderCommands commands;
  private final LeadershipTransfer transfer;

  /**
   * The last entry that may fire a timer. The leader appends no further one until it has applied
   * this entry, because only then does it know which timers are still pending.
   */
  private LogIndex awaited;

  /** The elapsed time at which the actor timer expires. */
  private long checkAtMillis = NEVER;

  public LeaderTimers(
      PeerContext context,
      PeerState state,
      Applier<?> applier,
      Replicator replicator,
      LeaderCommands commands,
      LeadershipTransfer transfer) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.replicator = replicator;
    this.commands = commands;
    this.transfer = transfer;
    this.awaited = replicator.firstOwnIndex();
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(SelfMessage.CheckTimers.class, timer -> onCheckTimers());
  }

  @Override
  public void onStateChanged() {
    check();
  }

  private void onCheckTimers() {
    checkAtMillis = NEVER;
    check();
  }

  /** Fires the timers that are due, or waits for the next one. */
  private void check() {
    var timers = applier.runtime().timers();
    if (timers.isEmpty()
        || awaited.isAfter(applier.lastApplied())
        || applier.isVersionInEffectDropped()) {
      return;
    }
    var now = state.clock().nowMillis();
    var firstAtInstant = timers.first(Timer.Clock.WALL);
    // Only timers with an instant depend on the wall clock.
    var time = new EntryTimestamp(now, firstAtInstant.isPresent() ? context.wallMillis() : 0);
    var untilInstant = firstAtInstant.map(timer -> timer.remainingMillis(time));
    var dueAt = timers.first(Timer.Clock.ELAPSED).map(Timer::dueAtMillis).orElse(NEVER);
    var isDue = now >= dueAt || untilInstant.filter(millis -> millis <= 0).isPresent();
    var wallCheckAt =
        untilInstant.map(millis -> now + Math.min(millis, WALL_CLOCK_CHECK_MILLIS)).orElse(NEVER);
    var nextEntryAt = Math.min(dueAt, nextStampAt(dueAt));
    if (!isDue && now < nextEntryAt) {
      checkAt(Math.min(nextEntryAt, wallCheckAt), now);
    } else if (transfer.isUnderWay() || !commands.admission().hasCapacityInLog()) {
      checkAt(now + context.settings().heartbeatInterval().toMillis(), now);
    } else if (!isDue) {
      replicator.append(LogEntry.clock(state.term()));
      checkAt(Math.min(Math.min(dueAt, nextStampAt(dueAt)), wallCheckAt), now);
    } else {
      awaited = fire(timers, time);
    }
  }

  private long nextStampAt(long dueAt) {
    if (dueAt == NEVER) {
      return NEVER;
    }
    var last = replicator.lastStampMillis();
    var interval = Math.min((dueAt - last) / STAMPS_PER_WAIT, MAX_STAMP_INTERVAL_MILLIS);
    return last + Math.max(interval, MIN_STAMP_INTERVAL_MILLIS);
  }

  /**
   * Appends one batch, and returns its last index. The commands of clients get their turn before
   * the next batch. A batch may be as large as all of them, so that timers fire as fast as clients
   * can start them.
   */
  private LogIndex fire(TimerTable timers, EntryTimestamp now) {
    for (var timer : timers.due(now, Math.max(MIN_BATCH, commands.pendingCount()))) {
      var entry = entryFor(timer);
      // The wall clock may have jumped since the last stamp, or may jump back now. The command must
      // still get a timestamp at which its timer was due.
      replicator.append(timer.clock() == Timer.Clock.WALL ? entry.withStamp(now) : entry);
      if (!commands.admission().hasCapacityInLog()) {
        break;
      }
    }
    return state.log().lastIndex();
  }

  /** An entry that is larger than a client's command might not fit into a message to a follower. */
  private LogEntry entryFor(Timer timer) {
    var entry = timer.toLogEntry(state.term());
    var maxBytes = context.settings().proposals().maxCommandBytes();
    if (entry.payload().size() <= maxBytes) {
      return entry;
    }
    context
        .peerEventLog()
        .log(
            Level.WARN,
            "fires the timer \"{}\", which has {} bytes with its command, but"
                + " pekko-raft.proposals.max-command-size allows {}. Each peer therefore applies"
                + " its own copy of the command, and the replicas can differ if the handler depends"
                + " on the order of a Set.of or a HashMap in it. Keep large data in the state.",
            PrintableText.line(timer.name()),
            entry.payload().size(),
            maxBytes);
    return timer.toLogEntryWithoutCommand(state.term());
  }

  private void checkAt(long millis, long now) {
    if (millis < checkAtMillis) {
      checkAtMillis = millis;
      context.timers().startSingleTimer(CHECK, CHECK, Duration.ofMillis(millis - now));
      if (context.manualTime().isPresent() && state.clock().nowMillis() != now) {
        // The test has moved the time since it was read, so the actor timer is late by that jump.
        context.actor().getSelf().tell(CHECK);
      }
    }
  }

  /** Logs the failure of a timer's command, because no caller learns of it. */
  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() == LogEntry.Kind.TIMER && outcome.failure() != null) {
      context
          .peerEventLog()
          .log(
              Level.WARN,
              "fired the timer \"{}\" at index {}, but its command failed, and is not repeated. The"
                  + " command at index {} had started the timer. {}",
              PrintableText.line(TimerEntry.of(entry).name()),
              index,
              TimerEntry.of(entry).startedAt(),
              outcome.failure().getMessage());
    }
  }

  @Override
  public void onRoleEnd() {
    context.timers().cancel(CHECK);
  }
}
