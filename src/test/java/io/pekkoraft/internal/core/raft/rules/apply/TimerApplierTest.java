package io.pekkoraft.internal.core.raft.rules.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.time.ElapsedClock;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer applies the log entries that start, cancel and fire a state machine's timers,
 * and the entries that raise the state machine's version.
 */
class TimerApplierTest {
  private static final Term TERM = Term.of(1);

  private final RaftLog log = new RaftLog(LogPosition.ORIGIN, new EntryList());
  private final List<CommandContext> contexts = new ArrayList<>();
  private boolean isChangedInPlace;
  private UnaryOperator<Effect.Builder<String>> changes = effect -> effect;
  private final Applier<String> applier =
      new Applier<>(new Machine(), new TextCodec(), state -> isChangedInPlace);

  /** Appends each command to its state, and adds the {@link #changes} to the effect. */
  private final class Machine extends StateMachine<String> {
    @Override
    public int version() {
      return 2;
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return (context, state, command) -> {
        contexts.add(context);
        return switch (command.toString()) {
          case "throw" -> throw new IllegalStateException("on purpose");
          case "keep" -> changes.apply(Effect().none()).thenReply("ok");
          default -> changes.apply(Effect().persist(state + command)).thenReply("ok");
        };
      };
    }
  }

  /** Returns null if the entry can't be applied. */
  private Outcome apply(LogEntry entry) {
    var outcomes = new ArrayList<Outcome>();
    log.commitThrough(log.append(entry));
    applier.applyCommitted(log, done -> true, (index, applied, outcome) -> outcomes.add(outcome));
    return outcomes.isEmpty() ? null : outcomes.get(0);
  }

  private Outcome run(UnaryOperator<Effect.Builder<String>> effect) {
    changes = effect;
    var outcome = apply(LogEntry.command(TERM, new TextCodec().encode(new Text("c"))));
    changes = unchanged -> unchanged;
    return outcome;
  }

  private Outcome start(String name, String command) {
    return run(effect -> effect.thenStartTimer(name, Duration.ofSeconds(1), new Text(command)));
  }

  private TimerTable timers() {
    return applier.runtime().timers();
  }

  private void givenTimers(TimerTable timers) {
    var captured = applier.captureState(state -> state);
    applier.restore(
        new CapturedState(
            captured.position(), "", captured.sessions(), captured.runtime().withTimers(timers)));
  }

  @Test
  @DisplayName("a command has the time of the last stamp, and the version of the last raise")
  void context() {
    apply(LogEntry.noOp(TERM).withStamp(new EntryTimestamp(5, 1234)));
    run(effect -> effect);
    apply(LogEntry.version(TERM, 2));
    apply(LogEntry.version(TERM, 1));
    run(effect -> effect);

    assertThat(contexts)
        .extracting(CommandContext::timestamp)
        .containsOnly(Instant.ofEpochMilli(1234));
    assertThat(contexts).extracting(CommandContext::version).containsExactly(1, 2);
  }

  @Test
  @DisplayName("a peer applies nothing from the entry on that raises the version above its own")
  void outdated() {
    apply(LogEntry.version(TERM, 3));
    run(effect -> effect);

    assertThat(contexts).isEmpty();
    assertThat(applier.isOutdated()).isTrue();
    assertThat(applier.failedEntry().orElseThrow().reason())
        .contains("uses version 3", "only version 2");
  }

  @Test
  @DisplayName("an entry fires its timer once, with an index of its own, whatever the timer's name")
  void firesOnce() {
    start("half of a pair: \ud800", "ring");
    var entry = timers().first(Timer.Clock.ELAPSED).orElseThrow().toLogEntry(TERM);
    apply(entry);
    apply(entry);

    assertThat(applier.machineState()).isEqualTo("cring");
    assertThat(contexts.get(1).index()).isEqualTo(LogIndex.of(2));
    assertThat(timers()).isEmpty();
  }

  @Test
  @DisplayName("a peer applies the leader's copy of a timer's command, and not its own")
  void leadersCopy() {
    start("a", "[x,y]");
    var ofLeader = new Timer("a", LogIndex.of(1), 0, new TextCodec().encode(new Text("[y,x]")));

    apply(ofLeader.toLogEntry(TERM));

    assertThat(applier.machineState()).isEqualTo("c[y,x]");
  }

  @Test
  @DisplayName("an entry of version 0.3.0 has no command, so the peer applies its own copy")
  void entryOfRelease030() {
    start("a", "ring");
    var payload = Bytes.wrap(new byte[] {0, 0, 0, 0, 0, 0, 0, 1, 0, 'a'});

    apply(new LogEntry(TERM, LogEntry.Kind.TIMER, payload));

    assertThat(applier.machineState()).isEqualTo("cring");
  }

  @Test
  @DisplayName("an entry does not fire a timer that was cancelled or restarted meanwhile")
  void outdatedEntry() {
    start("a", "ring");
    start("b", "ring");
    var entries = new ArrayList<LogEntry>();
    timers().forEach(timer -> entries.add(timer.toLogEntry(TERM)));
    run(effect -> effect.thenCancelTimer("a"));
    start("b", "ring");
    entries.forEach(this::apply);

    assertThat(applier.machineState()).isEqualTo("cccc");
    assertThat(timers()).extracting(Timer::name).containsExactly("b");
  }

  @Test
  @DisplayName(
      "a timer is not due before its delay has passed, however stamp and delay are rounded")
  void rounding() {
    var nanos = new AtomicLong();
    var clock = new ElapsedClock(nanos::get);
    nanos.set(7_999_999);
    apply(LogEntry.noOp(TERM).withStamp(new EntryTimestamp(clock.nowMillis(), 0)));
    var delay = Duration.ofNanos(2_500_000);
    run(effect -> effect.thenStartTimer("a", delay, new Text("ring")));

    nanos.addAndGet(delay.toNanos() - 1);
    assertThat(clock.nowMillis())
        .isLessThan(timers().first(Timer.Clock.ELAPSED).orElseThrow().dueAtMillis());
    nanos.addAndGet(2_000_000);
    assertThat(clock.nowMillis())
        .isGreaterThanOrEqualTo(timers().first(Timer.Clock.ELAPSED).orElseThrow().dueAtMillis());
  }

  @Test
  @DisplayName("a timer whose command throws ends, and changes nothing else")
  void failingCommand() {
    start("a", "throw");

    assertThat(apply(timers().first(Timer.Clock.ELAPSED).orElseThrow().toLogEntry(TERM)).failure())
        .isInstanceOf(CommandFailed.class);
    assertThat(timers()).isEmpty();
    assertThat(applier.machineState()).isEqualTo("c");
  }

  @Test
  @DisplayName("a timer whose command can't be deserialized stays until its entry is skipped")
  void unreadableCommand() {
    var command = new TextCodec().encode(new Text("unreadable"));
    givenTimers(TimerTable.EMPTY.with(new Timer("a", LogIndex.ZERO, 0, command)));

    apply(timers().first(Timer.Clock.ELAPSED).orElseThrow().toLogEntry(TERM));
    assertThat(applier.failedEntry().orElseThrow().reason()).contains("can't be deserialized");
    assertThat(timers()).hasSize(1);

    apply(LogEntry.skip(TERM, LogIndex.of(1)));
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.of(2));
    assertThat(timers()).isEmpty();
  }

  private void givenLegacyRules() {
    apply(new LogEntry(TERM, LogEntry.Kind.LEGACY_NO_OP, Bytes.EMPTY));
  }

  @Test
  @DisplayName("a negative delay throws inside the handler only in the entries of release 0.3.0")
  void negativeDelay() {
    UnaryOperator<Effect.Builder<String>> late =
        effect -> effect.thenStartTimer("a", Duration.ofSeconds(Long.MIN_VALUE), new Text("ring"));
    givenLegacyRules();
    assertThat(run(late).failure()).hasCauseInstanceOf(IllegalArgumentException.class);
    assertThat(applier.rulesChangedAt()).isEqualTo(LogIndex.ZERO);

    apply(LogEntry.noOp(TERM).withStamp(new EntryTimestamp(5, 0)));
    assertThat(run(late).failure()).isNull();
    assertThat(timers().first(Timer.Clock.ELAPSED).orElseThrow().deadlineMillis()).isEqualTo(5);
    assertThat(applier.rulesChangedAt()).isEqualTo(LogIndex.of(3));
  }

  @Test
  @DisplayName("the serializer of a timer's command can stop the peer, but can't fail the command")
  void serializerFailsNoCommand() {
    var count = (int) (TimerChanges.MAX_TOTAL_BYTES / TimerChanges.MAX_COMMAND_BYTES);
    givenTimers(table(count, Bytes.wrap(new byte[TimerChanges.MAX_COMMAND_BYTES])));
    assertThat(start("a", "x".repeat(TimerChanges.MAX_COMMAND_BYTES + 1)).failure()).isNull();

    assertThat(start("b", "unreadable")).isNull();
    assertThat(applier.failedEntry().orElseThrow().reason()).contains(Text.class.getName());
    assertThat(applier.machineState()).isEqualTo("c");
  }

  private void assertRefused(String command, String message) {
    var before = applier.captureState(state -> state);
    var outcome =
        run(effect ->
            effect
                .thenCancelTimer("first")
                .thenPublish("value")
                .thenStartTimer("x", Duration.ZERO, new Text("ring"))
                .thenStartTimer("y", Duration.ZERO, new Text(command)));

    assertThat(outcome.failure())
        .isInstanceOf(CommandFailed.class)
        .hasMessageContainingAll("had no effect", message);
    assertThat(applier.machineState()).isEqualTo(before.machineState());
    assertThat(applier.runtime()).isEqualTo(before.runtime());
    assertThat(applier.runtime().notifications().buffered()).isEmpty();
  }

  @Test
  @DisplayName(
      "in 0.3.0, an effect with an unreadable or too large command for a timer changes nothing")
  void invalidCommand() {
    givenLegacyRules();
    start("first", "ring");
    assertRefused("unreadable", "can't be serialized and deserialized");

    assertRefused("x".repeat(TimerChanges.MAX_COMMAND_BYTES + 1), "65537 bytes");
    assertThat(start("y", "x".repeat(TimerChanges.MAX_COMMAND_BYTES)).failure()).isNull();
  }

  private static TimerTable table(int size, Bytes command) {
    var timers = TimerTable.EMPTY;
    for (var i = 0; i < size; i++) {
      timers = timers.with(new Timer(Integer.toString(i), LogIndex.ZERO, i, command));
    }
    return timers;
  }

  @Test
  @DisplayName("in 0.3.0, an effect that would exceed the size of all timers changes nothing")
  void tooManyBytes() {
    givenLegacyRules();
    var count = (int) (TimerChanges.MAX_TOTAL_BYTES / TimerChanges.MAX_COMMAND_BYTES);
    givenTimers(table(count - 1, Bytes.wrap(new byte[TimerChanges.MAX_COMMAND_BYTES])));
    assertRefused("x".repeat(TimerChanges.MAX_COMMAND_BYTES), "the pending timers would have");
  }

  @Test
  @DisplayName("a timer can be cancelled although changes in place have exceeded the limit")
  void cancelAboveLimit() {
    givenLegacyRules();
    var count = (int) (TimerChanges.MAX_TOTAL_BYTES / TimerChanges.MAX_COMMAND_BYTES) + 2;
    givenTimers(table(count, Bytes.wrap(new byte[TimerChanges.MAX_COMMAND_BYTES])));
    isChangedInPlace = true;
    changes = effect -> effect.thenCancelTimer("0");

    var outcome = apply(LogEntry.command(TERM, new TextCodec().encode(new Text("keep"))));

    assertThat(outcome.failure()).isNull();
    assertThat(timers().size()).isEqualTo(count - 1);
  }

  @Test
  @FullTier
  @DisplayName("at the limit of timers, a new one is refused, but a pending one can be restarted")
  void tooManyTimers() {
    givenTimers(table(TimerChanges.MAX_TIMERS, Bytes.EMPTY));
    assertRefused("ring", "pending timers; the limit is " + TimerChanges.MAX_TIMERS);
    startAt("at an instant", Instant.EPOCH);
    assertThat(timers().size()).isEqualTo(TimerChanges.MAX_TIMERS);
    assertThat(start("0", "ring").failure()).isNull();
  }

  @Test
  @DisplayName("after a change in place, an effect takes place as a whole, or stops the peer")
  void inPlace() {
    givenLegacyRules();
    isChangedInPlace = true;
    assertThat(start("a", "x".repeat(TimerChanges.MAX_COMMAND_BYTES + 1)).failure()).isNull();

    start("b", "unreadable");
    assertThat(applier.failedEntry().orElseThrow().mayHaveChanged()).isTrue();
  }

  @Test
  @DisplayName("the digest of timers depends on their deadlines, and not on how they came about")
  void digest() {
    var timer = new Timer("a", LogIndex.of(1), 5, Bytes.EMPTY);
    var later = new Timer("a", LogIndex.of(1), 6, Bytes.EMPTY);
    var table = TimerTable.EMPTY.with(timer);

    assertThat(table.digest())
        .isEqualTo(table.with(later).with(timer).digest())
        .isNotEqualTo(table.with(later).digest());
    assertThat(table.without("a").digest()).isZero();
  }

  private void startAt(String name, Instant time) {
    run(effect -> effect.thenStartTimerAt(name, time, new Text("ring")));
  }

  @Test
  @DisplayName("a timer with an instant is due by the wall clock, and one with a delay is not")
  void twoClocks() {
    start("delay", "ring");
    startAt("instant", Instant.ofEpochMilli(5000).minusNanos(1));
    startAt("never", Instant.MAX);

    assertThat(timers().due(new EntryTimestamp(0, 4999), 9)).isEmpty();
    assertThat(timers().due(new EntryTimestamp(0, 5000), 9))
        .extracting(Timer::name)
        .containsExactly("instant");
    assertThat(timers().due(new EntryTimestamp(1 << 30, 0), 9))
        .extracting(Timer::name)
        .containsExactly("delay");
  }

  @Test
  @DisplayName("the timer that is overdue for longest fires first, whatever its clock")
  void orderAcrossClocks() {
    start("delay", "ring");
    startAt("recent", Instant.ofEpochMilli(8999));
    startAt("ancient", Instant.MIN);

    assertThat(timers().due(new EntryTimestamp(2000, 9000), 2))
        .extracting(Timer::name)
        .containsExactly("ancient", "delay");
  }

  @Test
  @DisplayName("a timer with an instant replaces one with a delay")
  void instantReplacesDelay() {
    start("a", "ring");
    startAt("a", Instant.EPOCH);
    assertThat(timers()).extracting(Timer::clock).containsExactly(Timer.Clock.WALL);
  }

  @Test
  @DisplayName("in the entries of release 0.3.0, an invalid delay has the message of that release")
  void legacyMessage() {
    givenLegacyRules();

    for (var delay : List.of(Duration.ofSeconds(-1), Duration.ofDays(36_501))) {
      var outcome = run(effect -> effect.thenStartTimer("a", delay, new Text("ring")));

      assertThat(outcome.failure().getCause())
          .hasMessage("The delay of a timer must be from 0 to 36500 days, but was " + delay + ".");
    }
  }
}
