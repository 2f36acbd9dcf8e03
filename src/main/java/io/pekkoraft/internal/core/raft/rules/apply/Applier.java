package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.LegacyRules;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Applies committed entries to the state machine, in the order of the log. */
public final class Applier<State> {
  private final CommandHandler<State> commandHandler;
  private final QueryHandler<State> queryHandler;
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
  private LogIndex lastApplied = LogIndex.ZERO;
  private Term lastAppliedTerm = Term.ZERO;
  private Optional<FailedEntry> failedEntry = Optional.empty();
  private final NotificationBuffer notifications = new NotificationBuffer();
  private final DecodedCommands decoded = new DecodedCommands();

  /** The values of the entry that is being applied. They count once that has succeeded. */
  private Optional<SerializedNotification> publishing = Optional.empty();

  /** Set instead of {@link #publishing} if the values can't be sent to subscribers. */
  private Optional<NotificationBuffer.Loss> losing = Optional.empty();

  /** Whether the command handler may have changed the state for the entry that is being applied. */
  private boolean mayHaveChanged;

  /** For a state machine whose state is immutable. */
  public Applier(StateMachine<State> machine, CommandCodec codec) {
    this(machine, codec, state -> false);
  }

  /**
   * @param isChangedInPlace whether commands change this state object instead of replacing it
   */
  public Applier(
      StateMachine<State> machine, CommandCodec codec, Predicate<Object> isChangedInPlace) {
    this.commandHandler = ApplicationCode.call(machine::commandHandler);
    this.queryHandler = ApplicationCode.call(machine::queryHandler);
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

  /** Whether commands change this state in place, so that it needs a copy to be frozen. */
  public static <S> boolean isChangedInPlace(SnapshotFormat<S> format, S state) {
    var frozen = format.freeze(state);
    format.release(frozen);
    return frozen != state;
  }

  /** Receives each applied entry and its outcome. */
  @FunctionalInterface
  public interface Listener {
    void applied(LogIndex index, LogEntry entry, Outcome outcome);
  }

  /**
   * The outcome of applying an entry.
   *
   * @param result the result for the client; null if there is none
   * @param failure the exception for the client; null if there is none
   * @param commandType the class of the command, which declares the type of {@code result}; {@code
   *     Command} itself if the result does not come from the state machine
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

  /** The version of this peer's state machine, which may differ from the one in effect. */
  public int supportedVersion() {
    return supportedVersion;
  }

  /** Whether applying has stopped, because the group needs a newer state machine. */
  public boolean isOutdated() {
    return isOutdated;
  }

  /** The oldest version that this peer's state machine implements. */
  public int oldestVersion() {
    return oldestVersion;
  }

  /** Whether the version in effect is older than the oldest that the state machine implements. */
  public boolean isVersionInEffectDropped() {
    return runtime.version() < oldestVersion;
  }

  /** Whether applying has stopped at a command whose version the state machine has dropped. */
  public boolean needsDroppedVersion() {
    return needsDroppedVersion && failedEntry.isPresent();
  }

  /**
   * The index of the last applied entry that raised the version or ended the rules of release
   * 0.3.0; 0 if this applier has applied no such entry. Until a snapshot includes that entry, a
   * restart needs the former rules.
   */
  public LogIndex rulesChangedAt() {
    return rulesChangedAt;
  }

  /**
   * An index after which no applied entry has changed what a restore takes from a snapshot: the
   * state, the timers and the version. Sessions do not count, because a restore discards them.
   *
   * <p>The time that passes while a timer is pending does not count either.
   */
  public LogIndex lastChanged() {
    return lastChanged.max(rulesChangedAt);
  }

  public SessionTable sessions() {
    return sessions.sessions();
  }

  /**
   * The replicated state of a peer for a snapshot (§7).
   *
   * @param position the position of the last applied entry
   * @param sessions the encoded session table
   */
  public record CapturedState(
      LogPosition position, Object machineState, Bytes sessions, RuntimeState runtime) {}

  /**
   * Captures the current state, so that another thread can write it.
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

  public DecodedCommands decoded() {
    return decoded;
  }

  public NotificationBuffer notifications() {
    return notifications;
  }

  /** The state machine's current state. Later commands may change it in place. */
  public Object machineState() {
    return state;
  }

  /** Replaces the state by that of a snapshot (§7). */
  @SuppressWarnings("unchecked") // The state machine's own SnapshotFormat has read the state.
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
    lastAppliedTerm = snapshot.position().term();
    notifications.restore(runtime.lastPublished());
    failedEntry = Optional.empty();
  }

  /**
   * The committed entry that this peer cannot apply, with the reason. Other peers may have applied
   * the entry, so skipping it could make the states diverge.
   *
   * @param mayHaveChanged whether the command handler had returned a new state before the failure,
   *     or was interrupted by an I/O error. The applier has gone back to the previous state object,
   *     which undoes the command only if the state is immutable
   */
  public record FailedEntry(LogIndex index, String reason, boolean mayHaveChanged) {}

  /** The entry at which the last call of {@link #applyCommitted} failed; empty if it succeeded. */
  public Optional<FailedEntry> failedEntry() {
    return failedEntry;
  }

  /**
   * Applies committed entries. Applying stops at an entry that cannot be applied. That entry does
   * not change the state, and the next call tries the entry again.
   *
   * <p>A command that a committed {@code SKIP} entry names is not applied. While the {@code SKIP}
   * entry is in the log but not committed, applying stops before the command, because it is
   * undecided whether the other peers apply the command.
   *
   * @param mayContinue receives the number of entries that this call has applied so far, and
   *     returns whether to apply another; it is not asked before the first entry
   * @return whether more entries can be applied now
   */
  public boolean applyCommitted(RaftLog log, IntPredicate mayContinue, Listener listener) {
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
      publishing = Optional.empty();
      losing = Optional.empty();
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
      publishing.ifPresent(notifications::add);
      losing.ifPresent(notifications::lose);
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
      case CONFIGURATION, SKIP, CLOCK -> Outcome.NOTHING;
      case NO_OP, LEGACY_NO_OP -> {
        runtime = runtime.withLegacyRules(entry.kind() == LogEntry.Kind.LEGACY_NO_OP);
        yield Outcome.NOTHING;
      }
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

  private Outcome raiseVersion(int version) {
    if (version > supportedVersion) {
      isOutdated = true;
      throw new CannotApplyException(
          MachineVersion.outdatedReason(version, supportedVersion), null);
    }
    runtime = runtime.withVersion(Math.max(runtime.version(), version));
    return Outcome.NOTHING;
  }

  /** The timer ends even if its command fails or is skipped, because it would fail again. */
  private Outcome fire(LogIndex index, LogEntry entry, boolean skipped) {
    var timer = runtime.timers().firedBy(TimerEntry.of(entry)).orElse(null);
    if (timer == null) {
      return Outcome.NOTHING;
    }
    lastChanged = index;
    runtime = runtime.withTimers(runtime.timers().without(timer.name()));
    var command = TimerEntry.commandOf(entry).orElse(timer.command());
    return skipped ? skippedOutcome(index) : applyCommand(index, entry.term(), command);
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
    ApplicationCode.Call<Effect<?, State>> handler =
        () ->
            Objects.requireNonNull(
                commandHandler.handle(runtime.contextOf(index, term), state, command),
                "The command handler must not return null.");
    Effect<?, State> effect;
    try {
      effect = runtime.hasLegacyRules() ? LegacyRules.call(handler) : ApplicationCode.call(handler);
    } catch (ApplicationFailure e) {
      if (!e.isDeterministic()) {
        mayHaveChanged = e.isIoError();
        throw new CannotApplyException("The command handler failed: " + e.getMessage(), e);
      }
      return new Outcome(null, handlerFailed("command", e));
    }
    mayHaveChanged = effect.newState().isPresent();
    try {
      var values = serializePublished(index, effect.published());
      var changes = effect.timers();
      if (!changes.isEmpty()) {
        var timerChanges = new TimerChanges(codecOfRules(), canUndo);
        runtime = runtime.withTimers(timerChanges.apply(changes, index, runtime));
      }
      if (values.isPresent() || losing.isPresent()) {
        publishing = values;
        runtime = runtime.withLastPublished(index);
      }
    } catch (CommandFailed refusal) {
      losing = Optional.empty();
      return new Outcome(null, refusal);
    }
    state = effect.newState().orElse(state);
    return new Outcome(effect.result(), null, command.getClass());
  }

  /**
   * Returns the serialized values of an effect; empty if there are none, or if they are lost. The
   * command takes effect in either case, so that its outcome does not depend on the serializers.
   *
   * @throws CommandFailed if release 0.3.0 has refused the command because of its values
   */
  private Optional<SerializedNotification> serializePublished(LogIndex index, List<Object> values) {
    if (values.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(SerializedNotification.of(index, values, codecOfRules()));
    } catch (SerializedNotification.UndeliverableException e) {
      if (runtime.hasLegacyRules() && canUndo.getAsBoolean()) {
        throw EffectRefusal.because(e.getMessage());
      }
      losing = Optional.of(new NotificationBuffer.Loss(index, e.getMessage()));
      return Optional.empty();
    }
  }

  /** The codec with which the release that accepted the current entry has serialized its effect. */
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
   * @throws CommandFailed when the handler fails
   */
  public Object answer(Query<?> query) {
    try {
      return ApplicationCode.call(
          () ->
              Objects.requireNonNull(
                  queryHandler.answer(state, query), "The query handler must not return null."));
    } catch (ApplicationFailure e) {
      // A query changes nothing and runs on this peer only, so any failure can be returned to the
      // client.
      throw handlerFailed("query", e);
    }
  }

  /**
   * Thrown when this peer cannot apply an entry that another peer may be able to apply. Skipping
   * the entry would let their states diverge.
   */
  public static final class CannotApplyException extends RuntimeException {
    CannotApplyException(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
