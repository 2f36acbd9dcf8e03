package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.TimerChange;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.LegacyRules;
import io.pekkoraft.internal.core.common.util.PartialHandler;
import io.pekkoraft.internal.core.raft.rules.log.CommittedEntries;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerFailures;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Applies committed log entries to the application's state machine, in log order (§5.3), and
 * answers queries from the resulting state. Each peer has an applier, which holds the peer's
 * replicated state: the state machine's state, the client sessions and the {@link RuntimeState},
 * which includes the pending timers (commands that are scheduled for later).
 *
 * <p>All peers must reach the same state, so the applier distinguishes two kinds of failure. A
 * deterministic exception of the command handler occurs on every peer, so the entry counts as
 * applied and the client receives the error. A failure that may be specific to this peer, such as a
 * command that cannot be deserialized, stops the applier at that entry; see {@link FailedEntry}.
 *
 * <p>The comments in this class use the following terms:
 *
 * <ul>
 *   <li>The <em>version in effect</em> is the version of the state machine under which the group
 *       currently applies commands. A {@code VERSION} entry in the log raises it. The state machine
 *       deployed on this peer implements the versions from {@link #oldestVersion} to {@link
 *       #supportedVersion}. Older versions have been <em>dropped</em>.
 *   <li>The <em>legacy rules</em> are the rules by which release 0.3.0 of this library applied
 *       commands. They still apply to commands that a leader of that release appended to the log,
 *       so that a replay of the log gives the original outcome.
 *   <li>A command can <em>publish</em> values, which peers send to subscribers as a notification;
 *       see {@link NotificationBuffer}.
 * </ul>
 */
public final class Applier<State> {
  private final CommandHandler<State> commandHandler;
  private final QueryHandler<State> queryHandler;
  private final PartialHandler supported;
  private final MutationCheck mutations;
  private final CommandCodec codec;
  private final CommandCodec legacyCodec;
  private final SessionApplier sessions;
  private final BooleanSupplier canUndo;

  private final int supportedVersion;
  private final int oldestVersion;
  private State state;
  private RuntimeState runtime = RuntimeState.INITIAL;
  private boolean isOutdated;
  private boolean needsDroppedVersion;
  private LogIndex rulesChangedAt = LogIndex.ZERO;
  private LogIndex lastChanged = LogIndex.ZERO;
  private LogIndex lastTimerStart = LogIndex.ZERO;
  private LogIndex lastApplied = LogIndex.ZERO;
  private Term lastAppliedTerm = Term.ZERO;
  private Optional<FailedEntry> failedEntry = Optional.empty();
  private volatile long maxNotificationBytes;
  private final DecodedCommands decoded = new DecodedCommands();

  /**
   * True if the command handler may already have changed the state for the entry that is being
   * applied.
   */
  private boolean mayHaveChanged;

  /** Creates an applier for a state machine whose state is immutable. */
  public Applier(StateMachine<State> machine, CommandCodec codec) {
    this(machine, codec, state -> false);
  }

  /**
   * Creates an applier that starts with the state machine's empty state.
   *
   * @param isChangedInPlace tests whether commands modify the given state object instead of
   *     replacing it. The applier cannot undo such a modification
   */
  public Applier(
      StateMachine<State> machine, CommandCodec codec, Predicate<Object> isChangedInPlace) {
    this(machine, codec, isChangedInPlace, MutationCheck.none());
  }

  /** Creates an applier that calls the handlers through {@code mutations}. */
  public Applier(
      StateMachine<State> machine,
      CommandCodec codec,
      Predicate<Object> isChangedInPlace,
      MutationCheck mutations) {
    this.commandHandler = ApplicationCode.call(machine::commandHandler);
    this.queryHandler = ApplicationCode.call(machine::queryHandler);
    this.supported = commandHandler instanceof PartialHandler partial ? partial : _ -> true;
    this.mutations = mutations;
    this.codec = codec;
    this.legacyCodec = codec.asInRelease030();
    this.sessions = new SessionApplier(this::codecOfRules);
    this.canUndo = () -> !mayHaveChanged || !isChangedInPlace.test(state);

    this.supportedVersion = MachineVersion.of(machine);
    this.oldestVersion = MachineVersion.oldestOf(machine);
    this.state =
        Objects.requireNonNull(
            ApplicationCode.call(machine::emptyState),
            machine.getClass().getName() + ".emptyState() must not return null.");
  }

  /**
   * Returns true if commands modify {@code state} in place. This is assumed if {@code
   * SnapshotFormat.freeze} returns a copy or view for a snapshot instead of the state object
   * itself.
   */
  public static <S> boolean isChangedInPlace(SnapshotFormat<S> format, S state) {
    var frozen = format.freeze(state);
    format.release(frozen);
    return frozen != state;
  }

  /** A callback that receives each applied entry and its outcome. */
  @FunctionalInterface
  public interface Listener {
    void applied(LogIndex index, LogEntry entry, Outcome outcome);
  }

  /**
   * The outcome of applying an entry, from which the reply to the client is created.
   *
   * @param result the result for the client, or null if there is no result
   * @param failure the exception for the client, or null if there is no failure
   * @param commandType the class of the command, which declares the type of {@code result}. It is
   *     {@code Command} itself unless the command handler returned the result for this entry
   */
  public record Outcome(Object result, RuntimeException failure, Class<?> commandType) {
    static final Outcome NOTHING = new Outcome(null, null);

    public Outcome(Object result, RuntimeException failure) {
      this(result, failure, Command.class);
    }
  }

  public LogIndex lastApplied() {
    return lastApplied;
  }

  public RuntimeState runtime() {
    return runtime;
  }

  public void setDifferences(KnownDifferences differences) {
    runtime = runtime.withDifferences(differences);
  }

  /**
   * Returns the newest version that this peer's state machine implements. The version in effect in
   * the group may be different.
   */
  public int supportedVersion() {
    return supportedVersion;
  }

  /**
   * Returns true if applying has stopped at a {@code VERSION} entry that requires a newer state
   * machine than this peer has.
   */
  public boolean isOutdated() {
    return isOutdated;
  }

  /** Returns the oldest version that this peer's state machine implements. */
  public int oldestVersion() {
    return oldestVersion;
  }

  /**
   * Returns true if the version in effect is older than the oldest version that this peer's state
   * machine implements, so that this peer cannot apply commands.
   */
  public boolean isVersionInEffectDropped() {
    return runtime.version() < oldestVersion;
  }

  /**
   * Returns true if applying has stopped at a command that must be applied under a version that
   * this peer's state machine no longer implements.
   */
  public boolean needsDroppedVersion() {
    return needsDroppedVersion && failedEntry.isPresent();
  }

  /**
   * Returns the index of the last applied entry that raised the version in effect or switched off
   * the legacy rules, or 0 if this applier has applied no such entry. Until a snapshot includes
   * that entry, a restart may replay commands before it, for which the deployed code must still
   * implement the previous version or the legacy rules.
   */
  public LogIndex rulesChangedAt() {
    return rulesChangedAt;
  }

  /**
   * Returns an upper bound for the index of the last applied entry that changed the state machine's
   * state, the timers or the version in effect. These are the main parts of a snapshot that a
   * restore from a backup uses.
   *
   * <p>Changes to client sessions are ignored, because such a restore discards the sessions. The
   * time that passes while a timer is pending does not count as a change either.
   */
  public LogIndex lastChanged() {
    return lastChanged.max(rulesChangedAt);
  }

  /**
   * Returns an upper bound for the index of the last applied entry that started a timer. A leader
   * skips only such entries by itself; see {@link TimerChanges#isFaultyCommand}.
   */
  public LogIndex lastTimerStart() {
    return lastTimerStart;
  }

  public SessionTable sessions() {
    return sessions.sessions();
  }

  /**
   * The replicated state of a peer, as it is stored in a snapshot (§7).
   *
   * @param position the term and index of the last applied entry
   * @param sessions the encoded session table
   */
  public record CapturedState(
      LogPosition position, Object machineState, Bytes sessions, RuntimeState runtime) {}

  /**
   * Captures the current state, so that another thread can write it to a snapshot while further
   * entries are applied.
   *
   * @param freeze returns a copy or view of the state that later commands do not change
   */
  public CapturedState captureState(UnaryOperator<Object> freeze) {
    return new CapturedState(
        new LogPosition(lastAppliedTerm, lastApplied),
        freeze.apply(state),
        sessions().encode(),
        runtime);
  }

  /** Returns the {@link CommandShape} of a command, or empty if it is unreadable. Thread-safe. */
  public Optional<Long> shapeOf(Bytes payload) {
    return codec.shapeOf(payload, supported);
  }

  /**
   * Returns true if the state machine has a handler for a class that has no serializer. Nobody can
   * propose such a command, so it is probably meant for a timer. Thread-safe.
   */
  public boolean handlesUnserializableCommand() {
    return supported.knownClasses().anyMatch(codec::lacksSerializer);
  }

  public MutationCheck mutations() {
    return mutations;
  }

  public DecodedCommands decoded() {
    return decoded;
  }

  /** Sets the capacity of the {@link NotificationBuffer}, which is 0 at first. Thread-safe. */
  public void limitNotificationsTo(long maxBytes) {
    maxNotificationBytes = maxBytes;
  }

  /**
   * Returns the state machine's current state. Later commands may modify the returned object in
   * place.
   */
  public Object machineState() {
    return state;
  }

  /**
   * Replaces the state machine's state, the sessions and the runtime state with the contents of a
   * snapshot (§7).
   */
  @SuppressWarnings("unchecked") // The state machine's own SnapshotFormat created this object.
  public void restore(CapturedState snapshot) {
    state =
        (State)
            Objects.requireNonNull(
                snapshot.machineState(),
                "SnapshotFormat.read() returned null instead of the state of a snapshot.");
    sessions.restore(SessionTable.decode(snapshot.sessions()));
    runtime = snapshot.runtime();
    lastApplied = snapshot.position().index();
    lastChanged = lastApplied;
    lastTimerStart = lastApplied;
    lastAppliedTerm = snapshot.position().term();
    failedEntry = Optional.empty();
  }

  /**
   * A committed entry that this peer cannot apply, and the reason. The peer must not skip the entry
   * on its own, because other peers may have applied it and the states would diverge.
   *
   * @param mayHaveChanged true if the command handler may already have changed the state. This
   *     matters for a state that is modified in place, because reverting to the previous state
   *     object does not undo such changes. The flag is set if the handler returned an effect that
   *     updates the state, and a later step failed. It is also set if the handler failed with an
   *     error that may be specific to this peer, such as an I/O error or too little memory, because
   *     that error may have interrupted a write to the state
   */
  public record FailedEntry(LogIndex index, String reason, boolean mayHaveChanged) {}

  /**
   * Returns the entry at which the last call of {@link #applyCommitted} failed. Returns empty if
   * that call did not fail, or if a snapshot has been restored since.
   */
  public Optional<FailedEntry> failedEntry() {
    return failedEntry;
  }

  /**
   * Applies the committed entries that have not been applied yet. If an entry cannot be applied,
   * this method reverts to the previous state object, records a {@link FailedEntry} and returns.
   * The next call retries that entry.
   *
   * <p>An operator can make all peers skip a command by means of a {@code SKIP} entry. If a
   * committed {@code SKIP} entry refers to a command, the command is not applied. While the {@code
   * SKIP} entry is in the log but not committed, applying stops before the command, because it is
   * not yet decided whether the other peers will apply the command.
   *
   * @param mayContinue receives the number of entries that this call has applied so far, and
   *     returns whether to apply another entry. It is not called before the first entry
   * @return true if more entries can be applied immediately
   */
  public boolean applyCommitted(CommittedEntries log, IntPredicate mayContinue, Listener listener) {
    failedEntry = Optional.empty();
    needsDroppedVersion = false;
    for (var i = 0; (i == 0 || mayContinue.test(i)) && log.committed().isAfter(lastApplied); i++) {
      var index = lastApplied.next();
      var entry = log.entry(index);
      var skipIndex = log.skippedBy(index);
      if (skipIndex.isPresent() && skipIndex.get().isAfter(log.committed())) {
        return false;
      }
      var stateBefore = state;
      var runtimeBefore = runtime;
      mayHaveChanged = false;
      Outcome outcome;
      try {
        outcome = apply(index, entry, skipIndex.isPresent());
      } catch (CannotApplyException e) {
        state = stateBefore;
        runtime = runtimeBefore;
        failedEntry = Optional.of(new FailedEntry(index, e.getMessage(), mayHaveChanged));
        return false;
      }
      lastApplied = index;
      lastAppliedTerm = entry.term();
      if (runtime.version() > runtimeBefore.version()
          || runtimeBefore.hasLegacyRules() && !runtime.hasLegacyRules()) {
        rulesChangedAt = index;
      }
      listener.applied(index, entry, outcome);
    }
    return log.committed().isAfter(lastApplied);
  }

  private Outcome apply(LogIndex index, LogEntry entry, boolean skipped) {
    if (entry.stamp() != null) {
      runtime = runtime.at(entry.stamp(), entry.term().equals(lastAppliedTerm));
    }
    sessions().setLegacyRules(runtime.hasLegacyRules());
    return switch (entry.kind()) {
      case CONFIGURATION, SKIP, CLOCK, DIVERGENCE, STATE_REPAIR -> Outcome.NOTHING;
      case NO_OP, LEGACY_NO_OP -> {
        runtime = runtime.withLegacyRules(entry.kind() == LogEntry.Kind.LEGACY_NO_OP);
        yield Outcome.NOTHING;
      }
      case FORMAT -> raiseFormat(entry.version());
      case VERSION -> raiseVersion(entry.version());
      case TIMER -> fire(index, entry, skipped);
      case COMMAND ->
          skipped ? skippedOutcome(index) : applyCommand(index, entry.term(), entry.payload());
      case OPEN_SESSION, SESSION_COMMAND, KEEP_ALIVE, CLOSE_SESSION ->
          sessions.apply(
              entry,
              runtime.sessionMillis(),
              command ->
                  skipped ? skippedOutcome(index) : applyCommand(index, entry.term(), command));
    };
  }

  private Outcome raiseFormat(int version) {
    var refusal = FormatVersions.SUPPORTED.refusal("The group", version);
    if (refusal.isPresent()) {
      throw new CannotApplyException(refusal.get(), null);
    }
    runtime =
        runtime
            .withLegacyRules(false)
            .withFormatVersion(Math.max(runtime.formatVersion(), version));
    return Outcome.NOTHING;
  }

  private Outcome raiseVersion(int version) {
    if (version > supportedVersion) {
      isOutdated = true;
      throw new CannotApplyException(
          MachineVersion.outdatedReason(version, supportedVersion), null);
    }
    runtime = runtime.withVersion(Math.max(runtime.version(), version));
    return Outcome.NOTHING;
  }

  /**
   * Applies a {@code TIMER} entry: removes the timer and applies the timer's command. Does nothing
   * if the timer is no longer pending. The timer is removed even if its command fails or is
   * skipped, because the timer would otherwise fire again with the same result.
   */
  private Outcome fire(LogIndex index, LogEntry entry, boolean skipped) {
    var timer = runtime.timers().firedBy(TimerEntry.of(entry)).orElse(null);
    if (timer == null) {
      return Outcome.NOTHING;
    }
    lastChanged = index;
    runtime = runtime.withTimers(runtime.timers().without(timer.name()));
    var command = TimerEntry.commandOf(entry).orElse(timer.command());
    var outcome = skipped ? skippedOutcome(index) : applyCommand(index, entry.term(), command);
    if (outcome.failure() != null) {
      var failure =
          new TimerFailures.Failure(
              timer.name(), index, runtime.stamp().wallMillis(), outcome.failure().getMessage());
      runtime = runtime.withTimers(runtime.timers().withFailure(failure));
    }
    return outcome;
  }

  private static Outcome skippedOutcome(LogIndex index) {
    return new Outcome(
        null,
        new CommandFailed(
            "The command at index " + index + " had no effect, because an operator skipped it.",
            null));
  }

  private Outcome applyCommand(LogIndex index, Term term, Bytes payload) {
    if (isVersionInEffectDropped()) {
      needsDroppedVersion = true;
      throw new CannotApplyException(
          MachineVersion.droppedReason(runtime.version(), oldestVersion), null);
    }
    lastChanged = index;
    var known = decoded.take(index);
    var command = known == null ? decode(payload) : known;
    Effect<?, State> effect;
    try {
      var context = runtime.contextOf(index, term);
      effect =
          runtime.hasLegacyRules()
              ? LegacyRules.call(() -> handle(context, command))
              : handle(context, command);
    } catch (ApplicationFailure e) {
      if (!e.isDeterministic()) {
        mayHaveChanged = true;
        throw new CannotApplyException("The command handler failed: " + e.getMessage(), e);
      }
      return new Outcome(null, handlerFailed("command", e));
    }
    mayHaveChanged = effect.newState().isPresent();
    try {
      var values = serializePublished(index, effect);
      var changes = effect.timers();
      if (!changes.isEmpty()) {
        var timerChanges = new TimerChanges(codecOfRules(), canUndo);
        runtime = runtime.withTimers(timerChanges.apply(changes, index, runtime));
        if (!changes.stream().allMatch(TimerChange.Cancel.class::isInstance)) {
          lastTimerStart = index;
        }
      }
      if (values.isPresent()) {
        runtime =
            runtime.withNotifications(
                runtime.notifications().with(values.get(), maxNotificationBytes));
      }
    } catch (CommandFailed refusal) {
      return new Outcome(null, refusal);
    }
    state = effect.newState().orElse(state);
    return new Outcome(effect.result(), null, command.getClass());
  }

  private Effect<?, State> handle(CommandContext context, Command<?> command) {
    try {
      return Objects.requireNonNull(
          mutations.call(state, command, () -> commandHandler.handle(context, state, command)),
          "The command handler must not return null.");
    } catch (Throwable thrown) {
      throw ApplicationCode.failure(thrown);
    }
  }

  /**
   * Serializes the values that a command's effect publishes. Returns empty if there are no values.
   * Under the current rules, values that cannot be sent to subscribers do not prevent the command
   * from taking effect, so that its outcome does not depend on the serializers.
   *
   * @throws CommandFailed if the values cannot be sent, the legacy rules apply, and the command can
   *     still be undone, for example because the state is immutable. Release 0.3.0 rejected such a
   *     command
   */
  private Optional<PublishedValues> serializePublished(LogIndex index, Effect<?, ?> effect) {
    if (effect.published().isEmpty()) {
      return Optional.empty();
    }
    var values = PublishedValues.of(index, effect, codecOfRules());
    var loss = values.lossFor(Keys.all());
    if (loss.isPresent() && runtime.hasLegacyRules() && canUndo.getAsBoolean()) {
      throw EffectRefusal.because(loss.get().problem());
    }
    return Optional.of(values);
  }

  /**
   * Returns the codec for the result and the effect of the current entry. If a leader of release
   * 0.3.0 appended the entry, the codec serializes exactly as that release did.
   */
  private CommandCodec codecOfRules() {
    return runtime.hasLegacyRules() ? legacyCodec : codec;
  }

  private static CommandFailed handlerFailed(String handlerKind, ApplicationFailure failure) {
    return new CommandFailed(
        "The " + handlerKind + " handler failed: " + failure.getMessage(), failure.getCause());
  }

  private Command<?> decode(Bytes payload) {
    try {
      return (Command<?>) codec.decode(payload);
    } catch (ApplicationFailure | ClassCastException e) {
      throw new CannotApplyException(
          "The command can't be deserialized ("
              + e.getMessage()
              + "). Check that the application's classes and serializers are present.",
          e);
    }
  }

  /**
   * Answers a query from the current state.
   *
   * @throws CommandFailed if the query handler fails
   */
  public Object answer(Query<?> query) {
    return answer(state, query);
  }

  /**
   * Answers a query from a result of {@link #machineState}. If that state is immutable, another
   * thread may apply entries at the same time.
   *
   * @throws CommandFailed if the query handler fails
   */
  @SuppressWarnings("unchecked") // The state belongs to this applier's state machine.
  public Object answer(Object machineState, Query<?> query) {
    try {
      return Objects.requireNonNull(
          mutations.call(
              machineState, query, () -> queryHandler.answer((State) machineState, query)),
          "The query handler must not return null.");
    } catch (Throwable thrown) {
      // Return every kind of failure to the client. The states cannot diverge, because a query
      // changes nothing and runs only on this peer.
      throw handlerFailed("query", ApplicationCode.failure(thrown));
    }
  }

  /**
   * Thrown when this peer cannot apply an entry that another peer may be able to apply, for example
   * because a serializer is missing on this node. The applier stops at the entry, because skipping
   * it could make the states of the peers diverge.
   */
  public static final class CannotApplyException extends RuntimeException {
    CannotApplyException(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
