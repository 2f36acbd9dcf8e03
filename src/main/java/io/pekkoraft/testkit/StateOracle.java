package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.testkit.ObservedStateMachine.ObservedState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Checks that peers which have applied the same commands hold equal states, and that these states
 * survive serialization. It is one of the {@link Oracles}, the checkers that observe a simulated
 * run and fail it when a rule is violated. For example, it detects a command handler that stores
 * the system time in the state.
 *
 * <p>For each log index at which it compares states, the oracle keeps the state of the first peer
 * that reports its state at that index, and compares the states of the other peers with that state.
 * The kept states are {@linkplain SnapshotFormat#freeze frozen} copies, that is, copies that later
 * commands do not change. The oracle keeps them for the whole run, and never calls {@link
 * SnapshotFormat#release} for them.
 */
final class StateOracle {
  private static final int ENTRIES_PER_COMPARISON = 16;
  private static final long MAX_STATE_BYTES = 64 << 20;
  private static final int MAX_SHOWN_CHARACTERS = 200;

  private final boolean afterEachCommand;
  private final Consumer<AssertionError> onViolation;
  private final Map<LogIndex, FirstState> firstStates = new HashMap<>();
  private final Map<LogIndex, Object> snapshotStates = new HashMap<>();
  private final StateRoundTripCheck roundTrips = new StateRoundTripCheck();

  /**
   * The highest log index whose state was passed to {@code roundTrips}. Each index is passed only
   * once, because checking the state of one peer is sufficient.
   */
  private LogIndex lastChanged = LogIndex.ZERO;

  /**
   * The state of the first peer that reached a log index.
   *
   * @param commandCount the number of commands that led to the state
   */
  private record FirstState(PeerId peer, Object state, int commandCount) {}

  /**
   * Creates an oracle that reports violations to {@code onViolation}.
   *
   * @param afterEachCommand true to compare the states after each command, so that the error can
   *     name the first command after which they differ. If false, the states are compared only
   *     after commands whose log index is a multiple of 16, and at the end of the run
   */
  StateOracle(boolean afterEachCommand, Consumer<AssertionError> onViolation) {
    this.afterEachCommand = afterEachCommand;
    this.onViolation = onViolation;
  }

  /**
   * Compares a peer's state after the command at {@code index} with the state that other peers had
   * at that index, if a comparison is due at that index.
   */
  <S> void applied(
      PeerId peer,
      LogIndex index,
      Command<?> command,
      ObservedState<S> observed,
      SnapshotFormat<S> format) {
    if (afterEachCommand) {
      compare(
          peer,
          index,
          observed,
          format,
          "The states first differ after " + command + " at index " + index);
    } else if (index.value() % ENTRIES_PER_COMPARISON == 0) {
      compare(
          peer,
          index,
          observed,
          format,
          "The states differ at index " + index + ", and may have diverged earlier");
    }
  }

  /**
   * Compares a peer's state at the end of the run with the state that other peers had at the same
   * log index.
   */
  <S> void compareFinalState(PeerId peer, ObservedState<S> observed, SnapshotFormat<S> format) {
    compare(
        peer,
        observed.commandHistory().lastIndex(),
        observed,
        format,
        "The states differ at the end of the run");
  }

  private <S> void compare(
      PeerId peer,
      LogIndex index,
      ObservedState<S> observed,
      SnapshotFormat<S> format,
      String when) {
    var commandCount = observed.commandHistory().size();
    var other = firstStates.get(index);
    if (other == null) {
      firstStates.put(index, new FirstState(peer, format.freeze(observed.state()), commandCount));
      return;
    }
    if (areEqual(other.state(), observed.state(), format)) {
      return;
    }
    var commands =
        other.commandCount() != commandCount
            ? "the same commands, for some of which the handler threw in only one of the two"
                + " executions,"
            : commandCount == 1 ? "the same command" : "the same " + commandCount + " commands";
    var shown = textsAroundDifference(other.state(), observed.state());
    var what =
        other.peer().equals(peer)
            ? "%s applied %s before and after a restart, and reached the states %s and %s"
                .formatted(peer, commands, shown[0], shown[1])
            : "%s and %s applied %s and hold %s and %s"
                .formatted(other.peer(), peer, commands, shown[0], shown[1]);
    onViolation.accept(
        new StateDivergence(
            what
                + ": the handler is not deterministic. "
                + when
                + ". A handler must not read a clock, draw random numbers, do I/O, or depend on the"
                + " order of an unordered collection."));
  }

  /**
   * Checks that a state can be written to a snapshot and read back, whether or not a peer ever
   * takes a snapshot of that state.
   */
  <S> void requireRestorable(S state, SnapshotFormat<S> format) {
    reportViolation(() -> roundTrips.check(state, format));
  }

  /**
   * Performs the check of {@link #requireRestorable} on the state that the command at {@code index}
   * has produced. The check runs only for the first peer that reaches the index. To save time,
   * {@link StateRoundTripCheck} checks a large state only after some of the commands that change
   * it.
   */
  <S> void changed(LogIndex index, S state, SnapshotFormat<S> format) {
    if (index.isAfter(lastChanged)) {
      lastChanged = index;
      reportViolation(() -> roundTrips.changed(state, format));
    }
  }

  /**
   * Fails the run because a state could not be written to a snapshot, or was not read back
   * unchanged.
   */
  void notRestorable(RoundTripException reason) {
    onViolation.accept(StateRoundTripCheck.failure(reason));
  }

  /** Fails the run because a handler has changed the state in place. */
  void mutated(String description) {
    onViolation.accept(new AssertionError(description));
  }

  /**
   * Fails the run because a command, query, result or value published to subscribers was different
   * after serialization and deserialization.
   */
  void valueChanged(RoundTripException reason) {
    onViolation.accept(new AssertionError(reason.getMessage(), reason));
  }

  private void reportViolation(Runnable check) {
    try {
      check.run();
    } catch (AssertionError e) {
      onViolation.accept(e);
    }
  }

  /**
   * Records a state that a peer has frozen and may write to a snapshot, so that {@link
   * #snapshotRead} can later compare the restored state with it.
   *
   * @param last the log index of the last command that led to the state
   */
  <S> void frozen(LogIndex last, S state, SnapshotFormat<S> format) {
    snapshotStates.computeIfAbsent(last, index -> format.freeze(state));
  }

  /**
   * Checks that the state that a peer has read from a snapshot equals the state from which the
   * snapshot was written.
   */
  <S> void snapshotRead(PeerId peer, LogIndex last, S state, SnapshotFormat<S> format) {
    var before = snapshotStates.get(last);
    if (before != null && !areEqual(before, state, format)) {
      readDifferently(peer, last, before, state);
    }
  }

  /**
   * Fails the run because the state that was read from a snapshot differs from the state that was
   * written.
   */
  private void readDifferently(PeerId peer, LogIndex last, Object written, Object read) {
    var shown = textsAroundDifference(written, read);
    onViolation.accept(
        new StateDivergence(
            "The snapshot at index %s was written from the state %s, but %s read it as %s: %s"
                .formatted(
                    last,
                    shown[0],
                    peer,
                    shown[1],
                    "reading a snapshot must return the state that was written.")));
  }

  /**
   * Returns true if the two states are equal. Not every state implements {@code equals}, so states
   * with the same {@linkplain SnapshotFormat#digest digest} also count as equal. If there is no
   * digest, the serialized bytes are compared instead. If this method fails to compute a digest or
   * to serialize a state, it reports the failure as a violation and returns true.
   */
  @SuppressWarnings("unchecked") // All states of a simulation are of the format's type.
  private <S> boolean areEqual(Object one, S other, SnapshotFormat<S> format) {
    if (one == other || one.equals(other)) {
      return true;
    }
    try {
      var digest = format.digest(other, MAX_STATE_BYTES);
      return digest.isPresent()
          ? digest.equals(format.digest((S) one, MAX_STATE_BYTES))
          : Arrays.equals(bytes((S) one, format), bytes(other, format));
    } catch (IOException | RuntimeException e) {
      notRestorable(RoundTrip.notWritable(other, e));
      return true;
    }
  }

  private static <S> byte[] bytes(S state, SnapshotFormat<S> format) throws IOException {
    var out = new ByteArrayOutputStream();
    format.write(state, out);
    return out.toByteArray();
  }

  /**
   * Returns the text of both states for an error message. A long text is shortened to the part
   * around the first difference.
   */
  private static String[] textsAroundDifference(Object one, Object other) {
    var a = PrintableText.of(one);
    var b = PrintableText.of(other);
    var firstDifference = Arrays.mismatch(a.toCharArray(), b.toCharArray());
    var from = Math.max(0, firstDifference - MAX_SHOWN_CHARACTERS / 2);
    return new String[] {shortened(a, from), shortened(b, from)};
  }

  private static String shortened(String text, int from) {
    if (text.length() <= MAX_SHOWN_CHARACTERS) {
      return text;
    }
    var end = Math.min(text.length(), from + MAX_SHOWN_CHARACTERS);
    return (from > 0 ? "..." : "") + text.substring(from, end) + (end < text.length() ? "..." : "");
  }
}
