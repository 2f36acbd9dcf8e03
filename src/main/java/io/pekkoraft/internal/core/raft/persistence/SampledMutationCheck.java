package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.digest.StateImage;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects mutations by digesting the state before and after a call, unless its declared types are
 * immutable. Calls are skipped as needed to keep the cost near 1% of one processor. Peers may
 * therefore check different calls, so the check only reports: it never changes whether a command
 * takes effect.
 */
public final class SampledMutationCheck implements MutationCheck {
  private static final long MAX_STATE_BYTES = 256 << 10;

  /** A hundred times the processor time of a check, for each byte of the state and in addition. */
  private static final long NANOS_PER_BYTE = 600;

  private static final long NANOS_PER_CHECK = 200_000;

  /** How much unused time is saved, so that all calls of a short burst are checked. */
  private static final long MAX_SAVED_NANOS = 1_000_000_000;

  private static final long PAUSE_AFTER_FAILURE_NANOS = 60_000_000_000L;

  private final SnapshotFormat<Object> format;
  private final LongSupplier nanoTime;
  private final Consumer<String> listener;
  private long notBeforeNanos;
  private @Nullable Class<?> immutableClass;
  private Optional<String> found = Optional.empty();

  private SampledMutationCheck(
      SnapshotFormat<Object> format, LongSupplier nanoTime, Consumer<String> listener) {
    this.format = format;
    this.nanoTime = nanoTime;
    this.listener = listener;
    this.notBeforeNanos = nanoTime.getAsLong() - MAX_SAVED_NANOS;
  }

  /**
   * Returns the check for a state machine. A machine with its own snapshot format is not checked,
   * because only that format knows which fields are state, and whether they may change.
   *
   * @param listener receives the description of the first mutation
   */
  @SuppressWarnings("unchecked") // The format only receives states of its own state machine.
  public static MutationCheck of(
      StateMachine<?> machine,
      SnapshotFormat<?> format,
      LongSupplier nanoTime,
      Consumer<String> listener) {
    boolean hasOwnFormat =
        Stream.of(machine.getClass().getMethods())
            .filter(method -> method.getName().equals("snapshotFormat"))
            .anyMatch(method -> method.getDeclaringClass() != StateMachine.class);
    return hasOwnFormat
        ? MutationCheck.none()
        : new SampledMutationCheck((SnapshotFormat<Object>) format, nanoTime, listener);
  }

  /** Like {@link #of}, for a test without a real clock. Only large states skip calls. */
  public static MutationCheck forTests(
      StateMachine<?> machine, SnapshotFormat<?> format, Consumer<String> listener) {
    long[] nanos = {0};
    return of(machine, format, () -> nanos[0] += 2_000_000, listener);
  }

  @Override
  public Optional<String> found() {
    return found;
  }

  @Override
  public <T> T call(Object state, Object request, Supplier<T> handler) {
    StateImage<Object> before = imageOf(state);
    if (before == null) {
      return handler.get();
    }
    T result;
    try {
      result = handler.get();
    } catch (Exception | AssertionError failure) {
      Optional<String> field = detect(before, request);
      if (field.isPresent() && new ApplicationFailure(failure).isDeterministic()) {
        throw new IllegalStateException(
            field.get() + " was changed in place, and that change stays despite " + failure,
            failure);
      }
      throw failure;
    }
    detect(before, request);
    return result;
  }

  private @Nullable StateImage<Object> imageOf(Object state) {
    if (state.getClass() == immutableClass) {
      return null;
    }
    long now = nanoTime.getAsLong();
    if (now - notBeforeNanos < 0) {
      return null;
    }
    try {
      StateImage<Object> image =
          ApplicationCode.call(
              () -> new StateImage<>(state, it -> format.digest(it, MAX_STATE_BYTES)));
      if (!image.mayChange()) {
        immutableClass = state.getClass();
        return null;
      }
      if (image.isComplete()) {
        long saved = Math.min(now - notBeforeNanos, MAX_SAVED_NANOS);
        notBeforeNanos = now - saved + NANOS_PER_CHECK + image.size() * NANOS_PER_BYTE;
        return image;
      }
    } catch (ApplicationFailure _) {
      // A state that cannot be read is reported by the check of snapshots.
    }
    notBeforeNanos = now + PAUSE_AFTER_FAILURE_NANOS;
    return null;
  }

  private Optional<String> detect(StateImage<Object> before, Object request) {
    Optional<String> field;
    try {
      field = ApplicationCode.call(before::changedField);
    } catch (ApplicationFailure _) {
      return Optional.empty();
    }
    if (field.isPresent() && found.isEmpty()) {
      String description =
          "The handler of "
              + request.getClass().getSimpleName()
              + " has changed "
              + field.get()
              + " in place. Such a change stays if the command fails, and can corrupt a snapshot."
              + " Change a copy instead, and return a new state.";
      found = Optional.of(description);
      listener.accept(description);
    }
    return field;
  }
}
