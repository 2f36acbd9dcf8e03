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
 * Checks that peers which applied the same commands hold equal states, and that these states
 * survive serialization. It keeps {@linkplain SnapshotFormat#freeze frozen} copies of the states,
 * and does not release them.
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

  /** The highest index whose state was passed to {@code roundTrips}; one peer's state suffices. */
  private LogIndex lastChanged = LogIndex.ZERO;

  /**
   * The state of the first peer that reached an index.
   *
   * @param commandCount the number of commands that led to the state
   */
  private record FirstState(PeerId peer, Object state, int commandCount) {}

  /**
   * @param afterEachCommand whether to compare after each command, so that the error can name the
   *     first command after which the states differ
   */
  StateOracle(boolean afterEachCommand, Consumer<AssertionError> onViolation) {
    this.afterEachCommand = afterEachCommand;
    this.onViolation = onViolation;
  }

  /** Compares the state of a peer after the command at {@code index} with that of other peers. */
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

  /** Compares the state of a peer at the end of the run with that of other peers. */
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

  /** Checks that a state survives serialization, whether or not a peer takes a snapshot of it. */
  <S> void requireRestorable(S state, SnapshotFormat<S> format) {
    reportViolation(() -> roundTrips.check(state, format));
  }

  /** Like {@link #requireRestorable}, for the state that the command at {@code index} has made. */
  <S> void changed(LogIndex index, S state, SnapshotFormat<S> format) {
    if (index.isAfter(lastChanged)) {
      lastChanged = index;
      reportViolation(() -> roundTrips.changed(state, format));
    }
  }

  /** Reports a state that a peer could not restore. */
  void notRestorable(RoundTripException reason) {
    onViolation.accept(StateRoundTripCheck.failure(reason));
  }

  /** Reports a command, query, result or published value that serialization changes. */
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

  /** Records a state that a peer has frozen, and may write to a snapshot. */
  <S> void frozen(LogIndex last, S state, SnapshotFormat<S> format) {
    snapshotStates.computeIfAbsent(last, index -> format.freeze(state));
  }

  /** Checks that the state that a peer has read from a snapshot equals the one that was written. */
  <S> void snapshotRead(PeerId peer, LogIndex last, S state, SnapshotFormat<S> format) {
    var before = snapshotStates.get(last);
    if (before != null && !areEqual(before, state, format)) {
      readDifferently(peer, last, before, state);
    }
  }

  /** Reports a snapshot that was read as another state than the written one. */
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
   * Whether the states are equal. Not every state implements {@code equals}, so states with the
   * same digest or the same serialized bytes count as equal, too.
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

  /** Both states as text; if they are long, the part around the first difference. */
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
