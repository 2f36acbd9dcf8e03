package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Checks the safety properties of Raft (Figure 3 of the paper) and the library's other invariants
 * during a simulated run.
 *
 * <p>An <em>oracle</em> is a checker that observes the run and fails it as soon as a rule is
 * violated. The simulator reports to this class the messages that peers send, the journal events
 * that they sync, and the commands that they apply. This class forwards the reports to the
 * specialized oracles. For example, {@link ElectionOracle} fails the run if two peers send {@code
 * AppendEntries} in the same term.
 *
 * <p>This class also checks a few rules itself. One of them is that a log must not grow longer than
 * the requests, elections and other known causes of entries can explain.
 */
final class Oracles {
  private final Violations violations;
  private final Coverage coverage;
  private final DiskModels disks;
  private final ConfigurationOracle configurations;
  private final ElectionOracle elections;
  private final LogOracle logs;
  private final AppliedOracle applied;
  private final StateOracle states;
  private final TimerOracle timers;
  private final NavigableMap<LogIndex, CommandContext> contexts = new TreeMap<>();
  private final NotificationOracle notifications;
  private final Map<PeerId, RaftStatus> lastStatuses = new TreeMap<>();
  private final Map<PeerId, RaftStatus.Role> roles = new TreeMap<>();
  private final Map<PeerId, String> applyFailures = new TreeMap<>();
  private final Set<PeerId> joined = new TreeSet<>();
  private Consumer<PeerId> newLeaderListener = leader -> {};
  private Consumer<AppliedCommand> firstAppliedListener = command -> {};
  private LongSupplier allowedNoOps = () -> 0;
  private long requests;
  private long changes;
  private long incarnations;
  private boolean toleratesUnserializableEffects;
  private boolean toleratesDivergence;

  /**
   * The channel through which the oracles report a violated rule. Each violation is passed to
   * {@code listener} as an {@code AssertionError}.
   */
  record Violations(Consumer<AssertionError> listener) {
    /**
     * Reports a violation if {@code holds} is false.
     *
     * @param message a format string that names the rule and describes the violation
     */
    void require(boolean holds, String message, Object... arguments) {
      if (!holds) {
        listener.accept(new AssertionError(message.formatted(arguments)));
      }
    }
  }

  /**
   * Creates the oracles for one run.
   *
   * @param founders the initial configuration of the group
   * @param compareAfterEachCommand true to compare the states of the peers after each command,
   *     instead of only at intervals
   */
  Oracles(
      Configuration founders,
      Consumer<AssertionError> failRun,
      Coverage coverage,
      boolean compareAfterEachCommand) {
    Consumer<AssertionError> onViolation =
        violation -> {
          if (!toleratesDivergence || !(violation instanceof StateDivergence)) {
            failRun.accept(violation);
          }
        };
    this.violations = new Violations(onViolation);
    this.coverage = coverage;
    this.disks = new DiskModels(founders);
    this.configurations = new ConfigurationOracle(violations, disks);
    this.elections = new ElectionOracle(violations, disks, configurations);
    this.logs = new LogOracle(violations, disks, configurations, elections);
    this.applied = new AppliedOracle(violations, logs);
    this.notifications = new NotificationOracle(violations);
    this.states = new StateOracle(compareAfterEachCommand, onViolation);
    this.timers = new TimerOracle(violations);
  }

  DiskModels disks() {
    return disks;
  }

  ConfigurationOracle configurations() {
    return configurations;
  }

  ElectionOracle elections() {
    return elections;
  }

  AppliedOracle applied() {
    return applied;
  }

  TimerOracle timers() {
    return timers;
  }

  LogOracle logs() {
    return logs;
  }

  NotificationOracle notifications() {
    return notifications;
  }

  StateOracle states() {
    return states;
  }

  /**
   * Sets how many no-op entries the leaders may have appended to compare the states of the peers.
   * While the state changes, a leader periodically appends a no-op to mark the index at which the
   * peers compare their states. The limit is a supplier because it grows with virtual time.
   */
  void allowNoOps(LongSupplier limit) {
    allowedNoOps = limit;
  }

  /**
   * Counts a request, such as a client's command or query. Each request permits one more log entry
   * in {@link #requireBoundedLog}.
   */
  void countRequest() {
    requests++;
  }

  /**
   * Counts a requested membership change. Each change permits two more log entries in {@link
   * #requireBoundedLog}: the joint configuration and the new configuration.
   */
  void countConfigurationChange() {
    changes++;
  }

  private void requireBoundedLog(PeerId peer) {
    var last = disks.of(peer).lastIndex();
    violations.require(
        last.value()
            <= requests
                + elections.termsWithLeader()
                + allowedNoOps.getAsLong()
                + 2 * changes
                + incarnations
                + logs.entriesForMachine(),
        "a log has only requested entries, one no-op for each leader, and one entry for each"
            + " incarnation: the log of %s ends at %s after %s requests, %s leaders, at most"
            + " %s no-ops to compare states, %s configuration changes and %s incarnations",
        peer,
        last,
        requests,
        elections.termsWithLeader(),
        allowedNoOps.getAsLong(),
        changes,
        incarnations);
  }

  void booted(PeerId peer) {
    applied.booted(peer);
    lastStatuses.remove(peer);
    roles.remove(peer);
    applyFailures.remove(peer);
  }

  void reported(RaftStatus status) {
    var before = lastStatuses.put(status.id(), status);
    violations.require(
        before == null
            || status.role() == RaftStatus.Role.RECOVERING
            || (!before.term().isNewerThan(status.term())
                && status.commitIndex().isAtLeast(before.commitIndex())
                && status.lastApplied().isAtLeast(before.lastApplied())),
        "terms, commit index and applied index never decrease: the status is %s, but before it was"
            + " %s",
        status,
        before);
  }

  void published(RaftEvent event) {
    switch (event) {
      case RaftEvent.SnapshotInstalled installed -> {
        applied.restored(installed.peer(), installed.position());
        coverage.count(Coverage.Kind.SNAPSHOT, "installed");
      }
      case RaftEvent.SnapshotTaken _ -> coverage.count(Coverage.Kind.SNAPSHOT, "taken");
      case RaftEvent.StateDiverged _, RaftEvent.StateQuarantined _ ->
          violations
              .listener()
              .accept(new StateDivergence(event.peer() + " " + event.description()));
      case RaftEvent.ApplyFailed failed -> applyFailures.put(failed.peer(), failed.description());
      case RaftEvent.ApplyResumed resumed -> applyFailures.remove(resumed.peer());
      case RaftEvent.GroupJoined joining -> joined.add(joining.peer());
      case RaftEvent.ConfigurationChanged changed -> configurations.used(changed.configuration());
      case RaftEvent.RoleChanged changed -> published(changed);
      default -> {}
    }
  }

  private void published(RaftEvent.RoleChanged changed) {
    if (changed.role() == RaftStatus.Role.LEADER) {
      elections.elected(changed.peer(), changed.term());
      newLeaderListener.accept(changed.peer());
    }
    var before = roles.put(changed.peer(), changed.role());
    coverage.count(
        Coverage.Kind.TRANSITION, (before == null ? "boot" : before) + " > " + changed.role());
  }

  /**
   * Returns the peers that have reported that they cannot apply their logs, and have neither
   * resumed nor restarted since, each with the reason.
   */
  Map<PeerId, String> applyFailures() {
    return Collections.unmodifiableMap(applyFailures);
  }

  /**
   * Returns the peers that have reported, at any time during the run, that they have bootstrapped
   * or joined a group.
   */
  Set<PeerId> joinedPeers() {
    return joined;
  }

  void onNewLeader(Consumer<PeerId> listener) {
    newLeaderListener = listener;
  }

  void diskLost(PeerId peer) {
    configurations.diskLost(peer, disks.of(peer));
    disks.lost(peer);
    elections.diskLost(peer);
  }

  void endOfLogLost(PeerId peer, List<Object> remainingEvents) {
    configurations.diskLost(peer, disks.of(peer));
    disks.shortened(peer, remainingEvents);
    elections.diskLost(peer);
  }

  void sent(PeerId from, PeerId to, PeerMessage message) {
    elections.sent(from, to, message);
    logs.sent(message);
    if (message instanceof AppendEntries append) {
      configurations.sent(append);
      if (!append.entries().isEmpty()
          && disks.of(from).isCompacted(append.previous().index().next())) {
        coverage.count(Coverage.Kind.SNAPSHOT, "entries sent from the journal");
      }
    } else if (message instanceof PeerMessage.RepairRequest) {
      countRequest();
    } else if (message instanceof InstallSnapshotReply reply
        && reply.ack().decision() == Decision.INSTALLED) {
      coverage.count(Coverage.Kind.SNAPSHOT, "sent");
    }
  }

  /**
   * Called when a disk syncs a write, before {@link #synced} is called for each event of that
   * write.
   */
  void writeSyncing(PeerId peer) {
    disks.of(peer).beginWrite();
  }

  void synced(PeerId peer, Object stored) {
    if (stored instanceof PeerEvent event) {
      if (event instanceof PeerEvent.PeerCreated) {
        incarnations++;
      }
      violations.require(
          !(event instanceof PeerEvent.Completeness recorded)
              || recorded.isComplete()
              || disks.of(peer).isIncomplete(),
          "a leader counts only entries that a follower has acknowledged to it: %s is marked as"
              + " missing an acknowledged entry, although its disk has lost no writes",
          peer);
      logs.synced(peer, event);
      requireBoundedLog(peer);
    }
  }

  void applied(PeerId peer, LogIndex index, Term term, Command<?> command) {
    applied.applied(peer, index, term, command);
  }

  /**
   * Records that a peer has applied a command. Also checks that every peer applies the command with
   * the same context, such as the same term and timestamp.
   *
   * @param effect the effect that the state machine's command handler returned, or empty if the
   *     handler failed (see {@link AppliedCommand})
   * @param nowNanos the current virtual time, plus the simulated duration of the running task
   */
  void applied(
      PeerId peer,
      CommandContext context,
      Command<?> command,
      Optional<Effect<?, ?>> effect,
      long nowNanos) {
    applied(peer, context.index(), context.term(), command);
    var first = contexts.putIfAbsent(context.index(), context);
    violations.require(
        first == null || first.equals(context),
        "a command has the same context on each peer: %s has %s, but the first peer had %s",
        peer,
        context,
        first);
    if (first == null) {
      var timer =
          logs.entryAt(new LogPosition(context.term(), context.index()))
              .filter(entry -> entry.kind() == LogEntry.Kind.TIMER)
              .map(TimerEntry::of);
      var firstApplied = new AppliedCommand(context, command, timer, effect);
      timers.applied(firstApplied, nowNanos);
      firstAppliedListener.accept(firstApplied);
    }
  }

  /**
   * Sets the listener that receives each command when the first peer applies it. The listener
   * receives the commands in log order.
   */
  void onFirstApplied(Consumer<AppliedCommand> listener) {
    firstAppliedListener = listener;
  }

  /**
   * Returns the log index of the last command that any peer has applied, or 0 if no command has
   * been applied.
   */
  LogIndex lastCommandIndex() {
    return contexts.isEmpty() ? LogIndex.ZERO : contexts.lastKey();
  }

  void requireSupported(PeerId peer, StateMachine<?> machine, CommandContext context) {
    violations.require(
        context.version() >= machine.oldestVersion(),
        "a peer applies no command of a dropped version: the oldest version that %s implements is"
            + " %d, but it applies %s",
        peer,
        machine.oldestVersion(),
        context);
    var supported = machine.version();
    violations.require(
        context.version() <= supported,
        "a peer applies no command of a newer version: %s has version %d, and applies %s",
        peer,
        supported,
        context);
  }

  /**
   * Fails the run because a value that belongs to {@code request} cannot be serialized or
   * deserialized.
   *
   * @param sent the value that cannot be serialized or deserialized: a query, a result, or a value
   *     that the state machine publishes to its subscribers
   */
  void notSerializable(Object request, Object sent, ApplicationFailure reason) {
    violations
        .listener()
        .accept(
            new AssertionError(
                """
                %s can't be sent to another node (%s), so %s would fail. Use a record \
                that implements CborSerializable, or bind a serializer to its class.\
                """
                    .formatted(
                        sent.getClass().getName(),
                        reason.getMessage(),
                        request.getClass().getName()),
                reason));
  }

  /**
   * Lets the run continue after {@link #effectNotSerializable}, so that a test can check how the
   * peers handle such an effect.
   */
  void tolerateUnserializableEffects() {
    toleratesUnserializableEffects = true;
  }

  /**
   * Reports that a part of the effect of {@code command} cannot be serialized or deserialized, or
   * is too large. The effect is what the state machine returns when it handles the command. The run
   * fails unless {@link #tolerateUnserializableEffects} was called.
   *
   * <p>An effect can publish values to the state machine's subscribers. A real group would normally
   * lose these values if one of them cannot be serialized or if they are too large. An effect can
   * also start a timer, which submits another command later. If the timer's command cannot be
   * serialized, a real group would normally skip the command.
   *
   * @param problem a clause that names the cause, which follows the word "because" in the error
   *     message
   */
  void effectNotSerializable(Command<?> command, String problem) {
    violations.require(
        toleratesUnserializableEffects,
        "The effect of %s does not work, because %s",
        command.getClass().getName(),
        problem);
  }

  /** Lets a run continue although states differ, to test how the peers contain the difference. */
  void tolerateDivergence() {
    toleratesDivergence = true;
  }
}
