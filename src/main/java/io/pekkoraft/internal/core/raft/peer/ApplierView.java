package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.handler.HandlerActors;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.DecodedCommands;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The peer's access to its {@link Applier}, which belongs to one of the {@link HandlerActors} for
 * as long as a job runs there. The accessors return what the applier's methods of the same name
 * returned after the last batch that the peer has handled, so they never wait for a handler. Work
 * that needs the state itself is ordered behind the batch in flight; see {@link #withState}.
 */
public final class ApplierView {
  private final HandlerActors handlers;
  private final HandlerMonitor monitor;
  private final SnapshotFormat<Object> format;
  private final Applier<?> applier;
  private final DecodedCommands decoded;
  private final boolean allowsConcurrentQueries;

  private LogIndex lastApplied = LogIndex.ZERO;
  private LogIndex lastChanged = LogIndex.ZERO;
  private LogIndex lastTimerStart = LogIndex.ZERO;
  private LogIndex rulesChangedAt = LogIndex.ZERO;
  private RuntimeState runtime = RuntimeState.INITIAL;
  private Optional<FailedEntry> failedEntry = Optional.empty();
  private boolean isOutdated;
  private boolean needsDroppedVersion;
  private Object machineState;

  /** True while an actor owns the applier. */
  private boolean isLent;

  /** The last state that {@link SnapshotFormat#freeze} has shown to be immutable. */
  private Optional<Object> knownImmutable = Optional.empty();

  /** False once a state was found to be mutable. Belongs to the owner of the applier. */
  private boolean mayBeImmutable;

  /**
   * A result of {@link SnapshotFormat#freeze}, which the receiver must release.
   *
   * @param isCopy false if {@code state} is the state machine's state itself
   */
  public record Frozen(Object state, boolean isCopy) {}

  @SuppressWarnings("unchecked") // The format matches the type of the machine's state.
  private ApplierView(PeerSetup setup, HandlerActors handlers) {
    this.handlers = handlers;
    this.format = (SnapshotFormat<Object>) setup.format();
    this.monitor = new HandlerMonitor(setup, handlers);
    this.applier = new Applier<>(setup.machine(), setup.codec(), setup::isChangedInPlace, monitor);
    this.decoded = handlers.isInPlace() ? applier.decoded() : new DecodedCommands();
    this.machineState = applier.machineState();
    this.allowsConcurrentQueries = ApplicationCode.call(setup.machine()::allowsConcurrentQueries);
    // This first use of the format also fails the start if the format is faulty.
    this.mayBeImmutable =
        !handlers.isInPlace()
            && !Applier.isChangedInPlace(format, machineState)
            && setup.diskState().isEmpty()
            && allowsConcurrentQueries;
  }

  /** Creates the applier with the empty state, and passes its view to {@code then}. */
  public static void start(PeerSetup setup, HandlerActors handlers, Consumer<ApplierView> then) {
    handlers.commands().run(() -> new ApplierView(setup, handlers), then);
  }

  public HandlerActors handlers() {
    return handlers;
  }

  public HandlerMonitor monitor() {
    return monitor;
  }

  // What is applied.

  public LogIndex lastApplied() {
    return lastApplied;
  }

  public LogIndex lastChanged() {
    return lastChanged;
  }

  LogIndex lastTimerStart() {
    return lastTimerStart;
  }

  public LogIndex rulesChangedAt() {
    return rulesChangedAt;
  }

  public RuntimeState runtime() {
    return runtime;
  }

  public Optional<FailedEntry> failedEntry() {
    return failedEntry;
  }

  public boolean isOutdated() {
    return isOutdated;
  }

  public boolean needsDroppedVersion() {
    return needsDroppedVersion;
  }

  public int supportedVersion() {
    return applier.supportedVersion();
  }

  public int oldestVersion() {
    return applier.oldestVersion();
  }

  public boolean isVersionInEffectDropped() {
    return runtime.version() < oldestVersion();
  }

  public Optional<Long> shapeOf(Bytes payload) {
    return applier.shapeOf(payload);
  }

  public boolean handlesUnserializableCommand() {
    return applier.handlesUnserializableCommand();
  }

  public MutationCheck mutations() {
    return monitor;
  }

  public DecodedCommands decoded() {
    return decoded;
  }

  public void limitNotificationsTo(long maxBytes) {
    applier.limitNotificationsTo(maxBytes);
  }

  /**
   * Returns the state object after the last batch. Unless {@link #isStateImmutable}, only a job of
   * the actor for the commands may read its content.
   */
  public Object machineState() {
    return machineState;
  }

  /** Returns whether {@link #machineState} may be read while further commands are applied. */
  @SuppressWarnings("ReferenceEquality")
  public boolean isStateImmutable() {
    return knownImmutable.isPresent()
        && knownImmutable.get() == machineState
        && monitor.found().isEmpty();
  }

  boolean allowsConcurrentQueries() {
    return allowsConcurrentQueries;
  }

  // Work on the state.

  /** Runs {@code action} on the peer's thread as soon as no job uses the applier. */
  public void whenIdle(Runnable action) {
    handlers.commands().whenIdle(action);
  }

  /**
   * Runs {@code job}, which may block, behind the batch in flight. The callbacks run on the peer's
   * thread, while the accessors describe the state that the job has seen.
   */
  public <T> void withState(
      Function<Applier<?>, T> job, Consumer<T> then, Consumer<RuntimeException> onFailure) {
    this.<Runnable>lend(
        owned -> {
          try {
            T result = job.apply(owned);
            return () -> then.accept(result);
          } catch (RuntimeException e) {
            return () -> onFailure.accept(e);
          }
        },
        Runnable::run);
  }

  /** Freezes the state as a job of {@link #withState}. */
  @SuppressWarnings("ReferenceEquality")
  public void freeze(Consumer<Frozen> then, Consumer<RuntimeException> onFailure) {
    withState(
        owned -> {
          Object frozen = format.freeze(owned.machineState());
          return new Frozen(frozen, frozen != owned.machineState());
        },
        then,
        onFailure);
  }

  /** Like {@link #withState}, but an exception of {@code job} fails the peer. */
  <T> void lend(Function<Applier<?>, T> job, Consumer<T> then) {
    whenIdle(() -> {
      isLent = true;
      handlers
          .commands()
          .run(
              () -> job.apply(applier),
              result -> {
                isLent = false;
                then.accept(result);
              });
    });
  }

  /** Answers a query, as a job of either actor. */
  Object answer(Object state, Query<?> query) {
    return applier.answer(state, query);
  }

  /** Returns the state if it is immutable. Must be called by a job that owns the applier. */
  Optional<Object> testImmutability() {
    try {
      mayBeImmutable = mayBeImmutable && !Applier.isChangedInPlace(format, applier.machineState());
    } catch (RuntimeException _) {
      return Optional.empty(); // The next snapshot reports the faulty format.
    }
    return mayBeImmutable ? Optional.of(applier.machineState()) : Optional.empty();
  }

  // Changes between two jobs.

  Applier<?> idle() {
    Invariant.check(!isLent, "the peer must not use its applier while a job does");
    return applier;
  }

  public void setDifferences(KnownDifferences differences) {
    idle().setDifferences(differences);
    runtime = applier.runtime();
  }

  void restore(CapturedState snapshot) {
    idle().restore(snapshot);
    knownImmutable = Optional.empty();
    refresh();
  }

  void refresh() {
    lastApplied = idle().lastApplied();
    lastChanged = applier.lastChanged();
    lastTimerStart = applier.lastTimerStart();
    rulesChangedAt = applier.rulesChangedAt();
    runtime = applier.runtime();
    failedEntry = applier.failedEntry();
    isOutdated = applier.isOutdated();
    needsDroppedVersion = applier.needsDroppedVersion();
    machineState = applier.machineState();
  }

  void setImmutable(Optional<Object> state) {
    knownImmutable = state;
  }

  /** Sets {@link #lastApplied} while the peer handles the entries of a batch one by one. */
  void setLastApplied(LogIndex index) {
    lastApplied = index;
  }
}
