package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Starts and cancels the timers that a command's effect (the value that the command handler
 * returns) specifies, and enforces the limits on timers. A timer is part of the replicated state,
 * and holds a command that the group applies when the timer fires.
 *
 * <p>An effect that exceeds a limit can be rejected, although its command stays in the log. All
 * peers must reject the same effects, so the limits are constants instead of settings.
 *
 * <p>A replay of the log must also reject the same effects as before. Sizes in bytes depend on the
 * serializers, which may change between two replays, so this class normally limits only the number
 * of timers. The leader limits the total size instead: it rejects new commands before appending
 * them to the log, for as long as the pending timers exceed {@link #MAX_TOTAL_BYTES}.
 *
 * <p>Release 0.3.0 of this library did reject effects because of their size. To reproduce those
 * outcomes, this class still enforces the size limits for each command that a leader running 0.3.0
 * appended to the log; see {@link EffectRefusal}.
 */
public final class TimerChanges {
  static final int MAX_TIMERS = 1_000_000;
  static final int MAX_COMMAND_BYTES = 64 << 10;
  public static final long MAX_TOTAL_BYTES = 256 << 20;

  private static final String CHANGED_COMMAND =
      "The command starts a timer whose command would change: ";

  private static final String UNSERIALIZABLE_COMMAND =
      "The command starts a timer whose command can't be serialized and deserialized. ";

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final CommandCodec codec;
  private final BooleanSupplier canUndo;

  /**
   * Creates an instance that serializes the commands of timers with {@code codec}.
   *
   * @param canUndo returns whether the command's change to the state can still be undone after the
   *     handler has returned, which is not the case if the handler has modified the state object in
   *     place. If the change cannot be undone, the effect cannot be rejected, so the limits are not
   *     enforced
   */
  public TimerChanges(CommandCodec codec, BooleanSupplier canUndo) {
    this.codec = codec;
    this.canUndo = canUndo;
  }

  /**
   * Returns the timer table that results from applying the timer changes of the command at {@code
   * index}.
   *
   * @throws CommandFailed if the effect is rejected, for example because it exceeds a limit
   */
  public TimerTable apply(List<TimerChange> changes, LogIndex index, RuntimeState before) {
    var timers = before.timers();
    for (var change : changes) {
      if (change instanceof TimerChange.Start start) {
        var delayMillis =
            start.delay().isNegative()
                ? 0
                : start.delay().plusNanos(NANOS_PER_MILLI - 1).toMillis();
        var deadline = before.stamp().elapsedMillis() + delayMillis;
        timers =
            timers.with(new Timer(start.name(), index, deadline, encode(start.command(), before)));
      } else if (change instanceof TimerChange.StartAt start) {
        var deadline = EpochMicros.millisRoundedUp(start.time());
        timers =
            timers.with(
                new Timer(
                    start.name(),
                    index,
                    Timer.Clock.WALL,
                    deadline,
                    encode(start.command(), before)));
      } else {
        timers = timers.without(change.name());
      }
    }
    // Skip the check if the effect only cancels timers, so that cancelling is possible even while
    // the pending timers exceed the limits. The timers can exceed the limits if the state is
    // mutable, because the effect of a command that has already modified the state cannot be
    // rejected (see canUndo).
    if (!changes.stream().allMatch(TimerChange.Cancel.class::isInstance)) {
      requireWithinLimits(timers, before);
    }
    return timers;
  }

  /**
   * Returns true if {@code reason} says that an entry was not applied because serialization changes
   * or rejects the command of a timer. The leader skips such an entry at once. The skip is in the
   * log, so the command stays without effect even if a later release corrects the class.
   */
  public static boolean isFaultyCommand(String reason) {
    return reason.startsWith(CHANGED_COMMAND) || reason.startsWith(UNSERIALIZABLE_COMMAND);
  }

  private void requireWithinLimits(TimerTable timers, RuntimeState before) {
    requireAtMost(
        MAX_TIMERS,
        timers.size(),
        "the group would have %d pending timers; the limit is %d. Try again when some have fired or"
            + " were cancelled.");
    if (before.hasLegacyRules()) {
      requireAtMost(
          MAX_TOTAL_BYTES,
          timers.bytes(),
          "the pending timers would have %d bytes; the limit is %d. Try again when some have fired"
              + " or were cancelled.");
    }
  }

  /**
   * Serializes the command of a timer. If serialization fails, the peer stops applying entries,
   * normally until the leader has skipped the entry. The peer can neither drop the timer nor reject
   * the effect, because another peer that has the serializer would start the timer, and the states
   * of the two peers would diverge.
   *
   * <p>A different rule applies if a leader running release 0.3.0 appended the command that starts
   * the timer. As in that release, the effect is then rejected, provided that all peers are
   * expected to fail in the same way and that the change to the state can be undone.
   *
   * <p>The peer also stops if the timer would apply a different command than it was started with,
   * until the leader has skipped the entry; see {@link #isFaultyCommand}. If the change to the
   * state cannot be undone, the peer restarts instead, until the class is corrected. Release 0.4.0
   * accepted such a timer, so this rule begins with the entry that raises the group's format
   * version.
   */
  private Bytes encode(Command<?> command, RuntimeState before) {
    Bytes bytes;
    var change = Optional.<String>empty();
    try {
      var encoded = codec.encodeAndReadBack(command);
      bytes = encoded.bytes();
      if (before.formatVersion() >= FormatVersions.OF_0_5_0) {
        change = codec.changeOfTimer(command, encoded);
      }
    } catch (ApplicationFailure e) {
      var problem =
          "a timer's command can't be serialized and deserialized. "
              + EffectRefusal.adviceFor(command);
      if (before.hasLegacyRules() && e.isDeterministic() && canUndo.getAsBoolean()) {
        throw EffectRefusal.because(problem + ". Cause: " + e.getMessage());
      }
      if (e.isDeterministic() && canUndo.getAsBoolean()) {
        throw new CannotApplyException(
            UNSERIALIZABLE_COMMAND
                + EffectRefusal.adviceFor(command)
                + ". Cause: "
                + e.getMessage(),
            e);
      }
      throw new CannotApplyException(
          "The command's effect can't be applied, because "
              + problem
              + ", and deploy a release with this fix. Alternatively, skip the entry. Cause: "
              + e.getMessage(),
          e);
    }
    if (change.isPresent()) {
      var advice = canUndo.getAsBoolean() ? "" : ". Deploy a release with this fix.";
      throw new CannotApplyException(CHANGED_COMMAND + change.get() + advice, null);
    }
    if (before.hasLegacyRules()) {
      requireAtMost(
          MAX_COMMAND_BYTES,
          bytes.size(),
          "a timer's command has %d bytes; the limit is %d. Keep large data in the state.");
    }
    return bytes;
  }

  private void requireAtMost(long limit, long value, String problem) {
    if (value > limit && canUndo.getAsBoolean()) {
      throw EffectRefusal.because(String.format(Locale.ROOT, problem, value, limit));
    }
  }
}
