package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.DiskMap;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.TimerChange;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.SampledMutationCheck;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Runs a state machine in the test's thread, without a Raft group, for unit tests of its handlers.
 *
 * <p>The kit applies commands by the same rules as a peer, so it serializes each command and
 * rejects the same effects that a peer would reject. It also checks that the state and each
 * command, query, result and {@linkplain Effect#published() value published to subscribers} can be
 * serialized and deserialized. If a Jackson serializer is used, the kit normally also compares the
 * copy with the original. Time passes only when the test calls {@link #advance}. This class is not
 * thread-safe.
 *
 * <pre>{@code
 * var kit = StateMachineTestKit.create(system, new Seats());
 * assertTrue(kit.run(new Reserve("12A")).result());
 * kit.advance(Duration.ofMinutes(10));
 * assertTrue(kit.query(new IsFree("12A")));
 * }</pre>
 *
 * @param <State> the type of the state machine's state
 */
public final class StateMachineTestKit<State> {
  private static final Term TERM = Term.of(1);

  private final Serialization serialization;
  private final CommandCodec codec;
  private final StateRoundTripCheck states = new StateRoundTripCheck();
  private final SnapshotFormat<Object> format;
  private final MutationCheck mutations;
  private final Applier<State> applier;
  private final RaftLog log = new RaftLog(LogPosition.ORIGIN, new EntryList());
  private Duration elapsed = Duration.ZERO;

  /**
   * The wall-clock time that corresponds to an elapsed time of 0. The elapsed time is the total
   * time that has passed in calls of {@link #advance}. {@link #setWallClock} changes this value to
   * make the wall clock jump.
   */
  private Instant wallClockAtStart = Instant.EPOCH;

  private Command<?> lastCommand;
  private Effect<?, State> lastEffect;

  @SuppressWarnings("unchecked") // The format only receives states of its own state machine.
  private StateMachineTestKit(ActorSystem<?> system, StateMachine<State> machine) {
    this.serialization = SerializationExtension.get(system);
    this.codec = new PekkoCommandCodec(serialization);
    this.format = (SnapshotFormat<Object>) machine.snapshotFormat(serialization);
    this.mutations = SampledMutationCheck.forTests(machine, format, description -> {});
    this.applier =
        new Applier<>(
            new Recording(machine),
            codec,
            state -> !(state instanceof DiskMap) && Applier.isChangedInPlace(format, state));
    states.check(applier.machineState(), format);
  }

  /**
   * Creates a kit that starts with the empty state, and with the state machine's own {@link
   * StateMachine#version()} in effect. The version in effect is the version of the state machine's
   * rules by which commands are applied. The kit's wall clock starts at {@link Instant#EPOCH}.
   *
   * @param system the actor system that provides the serializers
   */
  public static <State> StateMachineTestKit<State> create(
      ActorSystem<?> system, StateMachine<State> machine) {
    return create(system, machine, machine.version());
  }

  /**
   * Creates a kit in which the given state machine version is in effect. Use an older version to
   * test the behavior during a rolling deployment.
   *
   * @param version the version in effect, from 1 to the state machine's {@link
   *     StateMachine#version()}
   * @throws IllegalArgumentException if {@code version} is outside that range
   */
  public static <State> StateMachineTestKit<State> create(
      ActorSystem<?> system, StateMachine<State> machine, int version) {
    var kit = new StateMachineTestKit<>(system, machine);
    kit.raiseVersion(version);
    return kit;
  }

  /**
   * Applies a command, and returns its effect.
   *
   * @throws CommandFailed if the handler fails or its effect is rejected. In that case the command
   *     has normally changed nothing
   * @throws AssertionError if the command, a value in its effect or the new state does not survive
   *     serialization, or if the command would make a peer stop applying its log, for example
   *     because the handler fails with an I/O error. Once the state has reached 4 KiB, it may be
   *     checked only after some of its changes
   */
  // A handler replies with the result type that the command declares.
  @SuppressWarnings("unchecked")
  public <Result> Effect<Result, State> run(Command<Result> command) {
    apply(LogEntry.command(TERM, encodeChecked(command)));
    return (Effect<Result, State>) lastEffect;
  }

  /**
   * Answers a query from the current state.
   *
   * @throws CommandFailed if the handler fails
   * @throws AssertionError if the query or its result does not survive serialization
   */
  @SuppressWarnings("unchecked") // A handler answers with the result type that the query declares.
  public <Result> Result query(Query<Result> query) {
    encodeChecked(query);
    var result = applier.answer(query);
    requireNoMutation();
    checkResult(result, query);
    return (Result) result;
  }

  /**
   * Advances time by {@code duration}, and fires the {@linkplain Effect#timers() timers} (commands
   * that the state machine has scheduled) that become due. A timer that is already overdue fires
   * immediately. Any other timer fires exactly at its deadline, including a timer that another
   * timer's command starts during this call. This method therefore never returns if a timer keeps
   * restarting itself without a delay.
   *
   * @param duration the time to advance by, which must not be negative
   * @return the effects of the timers' commands, in the order in which the timers fired
   * @throws CommandFailed if the command of a timer fails. The time then remains at the moment at
   *     which that timer fired
   */
  public List<Effect<?, State>> advance(Duration duration) {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("A duration must not be negative: " + duration);
    }
    var end = elapsed.plus(duration);
    var effects = new ArrayList<Effect<?, State>>();
    for (var next = nextTimerUntil(end); next.isPresent(); next = nextTimerUntil(end)) {
      var timer = next.get();
      if (deadlineOf(timer).compareTo(elapsed) > 0) {
        elapsed = deadlineOf(timer);
      }
      apply(timer.toLogEntry(TERM));
      effects.add(lastEffect);
    }
    elapsed = end;
    return effects;
  }

  private Optional<Timer> nextTimerUntil(Duration end) {
    return Stream.of(Timer.Clock.values())
        .flatMap(clock -> timerTable().first(clock).stream())
        .filter(timer -> deadlineOf(timer).compareTo(end) <= 0)
        .min(Comparator.comparing(this::deadlineOf));
  }

  /**
   * Returns the elapsed time at which the timer fires, assuming that the wall clock does not jump
   * before then.
   */
  private Duration deadlineOf(Timer timer) {
    var deadline = Duration.ofMillis(timer.deadlineMillis());
    return timer.clock() == Timer.Clock.WALL
        ? deadline
            .minusSeconds(wallClockAtStart.getEpochSecond())
            .minusNanos(wallClockAtStart.getNano())
        : deadline;
  }

  /**
   * Sets the wall clock to {@code now}, without letting any time pass. The jump affects the
   * timestamps of later commands and the timers that were started for an instant, but not the
   * timers that were started with a delay. A timer whose instant has passed fires in the next call
   * of {@link #advance}, even if the duration of that call is zero.
   */
  public void setWallClock(Instant now) {
    wallClockAtStart = now.minus(elapsed);
  }

  /**
   * Puts a state machine version into effect, as the leader does when all members of the group
   * support that version.
   *
   * @param version the new version, from the version that is currently in effect to the state
   *     machine's {@link StateMachine#version()}
   * @throws IllegalArgumentException if {@code version} is outside that range
   */
  public void raiseVersion(int version) {
    var inEffect = applier.runtime().version();
    if (version < inEffect || version > applier.supportedVersion()) {
      throw new IllegalArgumentException(
          "The version must be from "
              + inEffect
              + " to "
              + applier.supportedVersion()
              + ", but was "
              + version
              + ".");
    }
    if (version > inEffect) {
      apply(LogEntry.version(TERM, version));
    }
  }

  /**
   * Simulates a restart from a snapshot. The kit writes the state and the timers to a snapshot,
   * reads the snapshot back, and continues with the restored state and timers.
   *
   * @throws AssertionError if the snapshot cannot be written or read, or if {@link
   *     SnapshotFormat#verify} rejects the serialized state
   */
  public void restart() {
    states.check(applier.machineState(), format);
    var captured = applier.captureState(format::freeze);
    try {
      var out = new ByteArrayOutputStream();
      SnapshotContent.write(captured, format, out);
      var read =
          SnapshotContent.read(
              format, applier.supportedVersion(), new ByteArrayInputStream(out.toByteArray()));
      applier.restore(read.at(captured.position()));
    } catch (Exception e) {
      throw new AssertionError("The state can't be written to a snapshot and read back: " + e, e);
    } finally {
      format.release(captured.machineState());
    }
  }

  /** Returns the current state of the state machine. */
  @SuppressWarnings("unchecked") // The applier only holds states of this state machine.
  public State state() {
    return (State) applier.machineState();
  }

  /**
   * Returns the pending timers by name, each with the time that remains until it fires. The
   * remaining time of an overdue timer is zero.
   */
  public SortedMap<String, Duration> timers() {
    var timers = new TreeMap<String, Duration>();
    timerTable()
        .forEach(timer ->
            timers.put(timer.name(), Duration.ofMillis(Math.max(0, timer.remainingMillis(now())))));
    return timers;
  }

  private EntryTimestamp now() {
    return new EntryTimestamp(elapsed.toMillis(), wallClockAtStart.plus(elapsed).toEpochMilli());
  }

  private TimerTable timerTable() {
    return applier.runtime().timers();
  }

  private void apply(LogEntry entry) {
    log.commitThrough(log.append(entry.withStamp(now())));
    lastEffect = null;
    var outcomes = new ArrayList<Outcome>();
    applier.applyCommitted(
        log, applied -> true, (index, applied, outcome) -> outcomes.add(outcome));
    requireNoMutation();
    if (applier.failedEntry().isPresent()) {
      throw new AssertionError(
          "A peer would stop applying its log: " + applier.failedEntry().get().reason());
    }
    var loss =
        applier
            .runtime()
            .notifications()
            .lastLoss()
            .filter(it -> it.index().equals(log.lastIndex()));
    if (loss.isPresent()) {
      throw new AssertionError(loss.get().description());
    }
    if (outcomes.get(0).failure() != null) {
      throw outcomes.get(0).failure();
    }
    if (lastEffect != null) {
      check(lastEffect);
    }
  }

  private void requireNoMutation() {
    if (mutations.found().isPresent()) {
      throw new AssertionError(mutations.found().get());
    }
  }

  private void check(Effect<?, State> effect) {
    checkResult(effect.result(), lastCommand);
    effect.published().forEach(this::encodeChecked);
    for (var change : effect.timers()) {
      if (change instanceof TimerChange.Start start) {
        encodeChecked(start.command());
      } else if (change instanceof TimerChange.StartAt start) {
        encodeChecked(start.command());
      }
    }
    effect.newState().ifPresent(state -> states.changed(state, format));
  }

  private void checkResult(Object result, Object request) {
    encodeChecked(result, it -> codec.encodeResult(it, request.getClass()));
  }

  private Bytes encodeChecked(Object value) {
    return encodeChecked(value, codec::encode);
  }

  /**
   * Serializes a value and returns its bytes. Fails the test if the value cannot be serialized and
   * deserialized, or if a comparison finds that a Jackson serializer has read it back as a
   * different value.
   */
  private Bytes encodeChecked(Object value, Function<Object, Bytes> encoder) {
    Bytes bytes = null;
    try {
      bytes = encoder.apply(value);
      // decodeResult can also decode values that are not results, such as commands and queries.
      var read = codec.decodeResult(bytes);
      if (bytes.size() > 0) {
        var id = PekkoCommandCodec.Parts.of(bytes).serializerId();
        RoundTrip.requireSame(serialization.serializerByIdentity().apply(id), value, read);
      }
      return bytes;
    } catch (ApplicationFailure e) {
      var reason =
          bytes == null ? RoundTrip.notWritable(value, e) : RoundTrip.notReadable(value, e);
      throw new AssertionError(reason.getMessage(), e);
    } catch (RoundTripException e) {
      throw new AssertionError(e.getMessage(), e);
    }
  }

  /**
   * Wraps the application's state machine, and records the last command and its effect so that the
   * kit can check and return the effect.
   */
  private final class Recording extends StateMachine<State> {
    private final StateMachine<State> machine;

    Recording(StateMachine<State> machine) {
      this.machine = machine;
    }

    @Override
    public State emptyState() {
      return machine.emptyState();
    }

    @Override
    public int version() {
      return machine.version();
    }

    @Override
    public int oldestVersion() {
      return machine.oldestVersion();
    }

    @Override
    public CommandHandler<State> commandHandler() {
      var handler = machine.commandHandler();
      return (context, state, command) -> {
        lastCommand = command;
        lastEffect = mutations.call(state, command, () -> handler.handle(context, state, command));
        return lastEffect;
      };
    }

    @Override
    public QueryHandler<State> queryHandler() {
      var handler = machine.queryHandler();
      return (state, query) -> mutations.call(state, query, () -> handler.answer(state, query));
    }
  }
}
