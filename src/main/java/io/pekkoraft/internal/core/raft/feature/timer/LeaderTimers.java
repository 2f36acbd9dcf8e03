package io.pekkoraft.internal.core.raft.feature.timer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.leader.LeaderCommands;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.time.Duration;
import org.slf4j.event.Level;

/**
 * The leader's {@link PeerFeature} that fires timers, which are commands that the state machine has
 * scheduled for later. For each timer that is due, the leader appends a log entry, and every peer
 * normally applies the timer's command when it applies that entry. A single Pekko actor timer wakes
 * the leader when the earliest timer is due.
 *
 * <p>A timer is due either at an instant of the wall clock or after a delay. Delays are measured in
 * the group's <em>elapsed time</em>, which is the time that its leaders have measured with their
 * monotonic clocks. The leader records this time in the log as {@linkplain EntryTimestamp entry
 * timestamps}. A peer that restarts knows the elapsed time only up to the last timestamp in its
 * log, so the time that has passed since then would not count toward a delay.
 *
 * <p>While a timer with a delay is pending, an idle leader therefore appends entries that carry
 * only a timestamp. The interval between them is a tenth of the shortest remaining delay, so that a
 * restart normally forgets only a small part of the wait. For example, a timer that is due in 100 s
 * causes an entry after 10 s. The interval is at least a second and at most a minute. Timers that
 * are due at an instant do not need these entries.
 */
public final class LeaderTimers implements PeerFeature {
  private static final SelfMessage CHECK = new SelfMessage.CheckTimers();
  private static final int MIN_BATCH = 1024;
  private static final long MIN_STAMP_INTERVAL_MILLIS = 1000;
  private static final long MAX_STAMP_INTERVAL_MILLIS = 60_000;
  private static final int STAMPS_PER_WAIT = 10;

  /**
   * The leader normally reads the wall clock at least this often while a timer with an instant is
   * pending. The leader has to poll, because the wall clock can jump past the instant without
   * notice.
   */
  private static final long WALL_CLOCK_CHECK_MILLIS = 1000;

  private static final long NEVER = Long.MAX_VALUE;

  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final Replicator replicator;
  private final LeaderCommands commands;
  private final LeadershipTransfer transfer;
  private final ReadableTimers readable;

  /**
   * The index of the newest log entry that fires, or might fire, a timer. The leader fires no
   * further timers until it has applied this entry, because only then does it know which timers are
   * still pending. Initially this is the first entry of the leader's term, since an earlier leader
   * may have fired timers too.
   */
  private LogIndex awaited;

  /**
   * The group's elapsed time, in milliseconds, at which the actor timer expires; {@code NEVER} if
   * the actor timer is not running.
   */
  private long checkAtMillis = NEVER;

  public LeaderTimers(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      Replicator replicator,
      LeaderCommands commands,
      LeadershipTransfer transfer) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.replicator = replicator;
    this.commands = commands;
    this.transfer = transfer;
    this.readable = new ReadableTimers(context, commands.readability());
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

  /**
   * Fires the timers that are due, unless the leader has to wait, for example for a leadership
   * transfer. If timers are pending but none is due, this method normally schedules the next check,
   * and appends a timestamp entry when necessary.
   */
  private void check() {
    var timers = applier.runtime().timers();
    if (timers.isEmpty()
        || awaited.isAfter(applier.lastApplied())
        || applier.isVersionInEffectDropped()) {
      return;
    }
    var now = state.clock().nowMillis();
    var firstAtInstant = timers.first(Timer.Clock.WALL);
    // Read the wall clock only if a timer with an instant is pending, because no other timer
    // depends on it.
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
    } else if (readable.isWaiting()) {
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
   * Appends the entries for one batch of due timers, and returns the index of the last entry.
   * Clients can append commands before the next batch. The size limit of a batch is the number of
   * pending client commands, so that timers fire as fast as clients can start them. The limit is
   * never below {@link #MIN_BATCH}.
   */
  private LogIndex fire(TimerTable timers, EntryTimestamp now) {
    var due = timers.due(now, Math.max(MIN_BATCH, commands.pendingCount()));
    for (var timer : readable.firable(due)) {
      var entry = entryFor(timer);
      // Give the entry of a wall-clock timer the wall-clock time at which the timer was found to be
      // due. The wall clock may have jumped since the last entry timestamp, or may jump back now,
      // but the command's handler reads the time from the entry timestamp, and must not see a time
      // before its timer's instant.
      replicator.append(timer.clock() == Timer.Clock.WALL ? entry.withStamp(now) : entry);
      if (!commands.admission().hasCapacityInLog()) {
        break;
      }
    }
    return state.log().lastIndex();
  }

  /**
   * Creates the log entry that fires {@code timer}. Each peer keeps its own serialized copy of the
   * timer's command, and these copies can differ, for example in the order of a set. The entry
   * therefore normally carries the leader's copy, which all peers apply.
   *
   * <p>If the entry would exceed the size limit for client commands, it might not fit into a
   * message to a follower. In that case the command is omitted, a warning is logged, and each peer
   * applies its own copy.
   */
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
                + " on the order of a Set.of or a HashMap in the command. Keep large data in the"
                + " state machine's state instead of the timer's command.",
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
        // Check again at once, because a test has advanced the manual clock since {@code now} was
        // read. The actor timer may be late by the length of that jump.
        context.actor().getSelf().tell(CHECK);
      }
    }
  }

  /**
   * Logs a warning if the applied entry fired a timer whose command failed, because no client
   * receives that failure.
   */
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
