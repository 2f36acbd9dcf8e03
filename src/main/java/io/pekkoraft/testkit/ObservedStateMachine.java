package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.DiskStateMachine;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.disk.DiskFormat;
import io.pekkoraft.internal.core.common.disk.KeyValueStore;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import io.pekkoraft.internal.core.raft.persistence.SampledMutationCheck;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.serialization.Deserializer;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;

/**
 * Wraps the application's state machine on a simulated peer, and reports each applied command,
 * state and snapshot to the {@link Oracles}, which check the run. The wrapper also verifies that
 * results, queries and the values that the state machine publishes to its subscribers can be
 * serialized.
 *
 * <p>The state of the wrapper consists of the application's state and the commands that led to it.
 * A snapshot contains the application's state and the log index of the last command, but not the
 * commands themselves. When the snapshot is read, {@link AppliedOracle} provides the commands up to
 * that index.
 */
final class ObservedStateMachine<S> extends StateMachine<ObservedStateMachine.ObservedState<S>>
    implements OnDiskStateMachine {
  private final PeerId peer;
  private final StateMachine<S> machine;
  private final Oracles oracles;
  private final Runnable beforeCommand;
  private final LongSupplier virtualNanos;
  private ObservedState<S> current;
  private ObservedState<S> lastReadFromSnapshot;
  private SnapshotFormat<S> format;
  private CommandCodec codec;
  private MutationCheck mutations = MutationCheck.none();

  /** A state of the application's state machine, together with the commands that led to it. */
  record ObservedState<S>(S state, CommandHistory commandHistory) {}

  ObservedStateMachine(
      PeerId peer,
      StateMachine<S> machine,
      Oracles oracles,
      Runnable beforeCommand,
      LongSupplier virtualNanos) {
    this.peer = peer;
    this.machine = machine;
    this.oracles = oracles;
    this.beforeCommand = beforeCommand;
    this.virtualNanos = virtualNanos;
  }

  /** Returns the commands that led to the current state, oldest first. */
  List<Command<?>> appliedCommands() {
    return current == null ? List.of() : current.commandHistory().commands();
  }

  /**
   * Compares this peer's current state with the states of the peers that have applied the same
   * commands. Called at the end of a run.
   */
  void compareFinalState() {
    if (current != null) {
      oracles.states().compareFinalState(peer, current, format);
    }
  }

  /**
   * Called when the peer has installed a snapshot: the state that was last read from a snapshot
   * becomes the current state.
   */
  void restored() {
    current = lastReadFromSnapshot;
  }

  @Override
  public Optional<DiskState> attach(ActorSystem<?> system, String group, PeerId id) {
    return machine instanceof OnDiskStateMachine onDisk
        ? onDisk.attach(system, group, id)
        : Optional.empty();
  }

  @Override
  @SuppressWarnings("unchecked") // The format belongs to the machine.
  public Optional<DiskFormat<?>> diskFormat(Serialization serialization) {
    if (!(machine instanceof DiskStateMachine)) {
      return Optional.empty();
    }
    var disk = (DiskFormat<S>) machine.snapshotFormat(serialization);
    return Optional.of(
        new DiskFormat<ObservedState<S>>() {
          @Override
          public LayeredMap mapOf(ObservedState<S> observed) {
            return disk.mapOf(observed.state());
          }

          @Override
          public void write(ObservedState<S> observed, OutputStream out, MapWriter writer)
              throws IOException {
            writeHistory(observed, out);
            disk.write(observed.state(), out, writer);
          }

          @Override
          public ObservedState<S> read(InputStream in, MapReader reader) throws IOException {
            return restoredFrom(readHistory(in), disk.read(in, reader));
          }

          @Override
          public KeyValueStore open(Path directory) throws IOException {
            return disk.open(directory);
          }
        });
  }

  private void writeHistory(ObservedState<S> observed, OutputStream out) throws IOException {
    oracles.applied().wroteSnapshot(peer, observed.commandHistory());
    new DataOutputStream(out).writeLong(observed.commandHistory().lastIndex().value());
  }

  private CommandHistory readHistory(InputStream in) throws IOException {
    return oracles.applied().historyThrough(LogIndex.of(new DataInputStream(in).readLong()));
  }

  private ObservedState<S> restoredFrom(CommandHistory commandHistory, S state) {
    lastReadFromSnapshot = new ObservedState<>(state, commandHistory);
    oracles.states().snapshotRead(peer, commandHistory.lastIndex(), state, format);
    return lastReadFromSnapshot;
  }

  @Override
  public ObservedState<S> emptyState() {
    return new ObservedState<>(machine.emptyState(), CommandHistory.none());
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
  public boolean allowsConcurrentQueries() {
    return machine.allowsConcurrentQueries();
  }

  @Override
  public CommandHandler<ObservedState<S>> commandHandler() {
    var handler = machine.commandHandler();
    return (context, observed, command) -> {
      beforeCommand.run();
      oracles.requireSupported(peer, machine, context);
      Effect<?, S> effect;
      try {
        effect =
            ApplicationCode.call(() ->
                Objects.requireNonNull(
                    mutations.call(
                        observed.state(),
                        command,
                        () -> handler.handle(context, observed.state(), command))));
      } catch (ApplicationFailure failure) {
        // Report the command as applied only if the failure is deterministic, because every peer is
        // then expected to fail in the same way and to continue with the next entry. After a
        // failure that may be specific to this process, the peer may execute the command again.
        if (failure.isDeterministic()) {
          reportApplied(context, command, Optional.empty(), observed);
        }
        throw failure;
      }
      if (!canStartTimers(context, command, effect)) {
        return withState(effect, observed);
      }
      current =
          new ObservedState<>(
              effect.newState().orElse(observed.state()),
              observed.commandHistory().append(context.index(), command));
      if (effect.newState().isPresent()
          && !(machine instanceof OnDiskStateMachine || machine instanceof DiskStateMachine)) {
        oracles.states().changed(context.index(), current.state(), format);
      }
      reportApplied(context, command, Optional.of(effect), current);
      requireSerializableResult(command, effect.result());
      reportPublished(context.index(), command, effect);
      return withState(effect, current);
    };
  }

  /**
   * Returns an effect that persists {@code state}, and that has the same timer changes, published
   * values and result as the wrapped state machine's {@code effect}. A timer is a command that the
   * state machine schedules for later.
   */
  private Effect<?, ObservedState<S>> withState(Effect<?, S> effect, ObservedState<S> state) {
    var builder = Effect().persist(state);
    for (var change : effect.timers()) {
      if (change instanceof TimerChange.Start start) {
        builder = builder.thenStartTimer(start.name(), start.delay(), start.command());
      } else if (change instanceof TimerChange.StartAt start) {
        builder = builder.thenStartTimerAt(start.name(), start.time(), start.command());
      } else {
        builder = builder.thenCancelTimer(change.name());
      }
    }
    var keys = effect.publishedKeys().iterator();
    for (var value : effect.published()) {
      builder = builder.thenPublish(keys.next(), value);
    }
    return builder.thenReply(effect.result());
  }

  private void reportPublished(LogIndex index, Command<?> command, Effect<?, S> effect) {
    if (effect.published().isEmpty()) {
      return;
    }
    var values = PublishedValues.of(index, effect, codec);
    oracles.notifications().published(effect.publishedKeys(), values);
    values
        .loss()
        .ifPresentOrElse(
            loss -> oracles.effectNotSerializable(command, loss.problem()),
            () -> effect.published().forEach(value -> requireSerializable(command, value)));
  }

  /**
   * Returns true if the peer can serialize and deserialize the commands of the timers that the
   * effect starts. Otherwise this method reports the problem to the oracles.
   */
  private boolean canStartTimers(CommandContext context, Command<?> command, Effect<?, S> effect) {
    try {
      new TimerChanges(codec, () -> false)
          .apply(effect.timers(), context.index(), RuntimeState.INITIAL);
      return true;
    } catch (Applier.CannotApplyException e) {
      oracles.effectNotSerializable(command, "a peer can't apply it. " + e.getMessage());
      return false;
    }
  }

  private void reportApplied(
      CommandContext context,
      Command<?> command,
      Optional<Effect<?, ?>> effect,
      ObservedState<S> after) {
    oracles.applied(peer, context, command, effect, virtualNanos.getAsLong());
    oracles.states().applied(peer, context.index(), command, after, format);
  }

  @Override
  public QueryHandler<ObservedState<S>> queryHandler() {
    var handler = machine.queryHandler();
    return (observed, query) -> {
      var result =
          mutations.call(observed.state(), query, () -> handler.answer(observed.state(), query));
      requireSerializable(query, query);
      requireSerializableResult(query, result);
      return result;
    };
  }

  private void requireSerializableResult(Object request, Object result) {
    try {
      codec.decodeResult(codec.encodeResult(result, request.getClass()));
    } catch (ApplicationFailure e) {
      oracles.notSerializable(request, result, e);
    }
  }

  /**
   * Checks that a query or a published value can be serialized and deserialized, as is necessary to
   * send it to another node.
   */
  private void requireSerializable(Object request, Object sent) {
    try {
      codec.decode(codec.encode(sent));
    } catch (ApplicationFailure e) {
      oracles.notSerializable(request, sent, e);
    }
  }

  @Override
  public SnapshotFormat<ObservedState<S>> snapshotFormat(Serialization serialization) {
    format = machine.snapshotFormat(serialization);
    codec = new PekkoCommandCodec(serialization);
    mutations = SampledMutationCheck.forTests(machine, format, oracles.states()::mutated);
    Deserializer.of(serialization).reportChangedValuesTo(oracles.states()::valueChanged);
    oracles.states().requireRestorable(machine.emptyState(), format);
    return new SnapshotFormat<>() {
      @Override
      public void write(ObservedState<S> observed, OutputStream out) throws IOException {
        writeHistory(observed, out);
        format.write(observed.state(), out);
      }

      @Override
      public ObservedState<S> freeze(ObservedState<S> observed) {
        oracles.states().frozen(observed.commandHistory().lastIndex(), observed.state(), format);
        var frozen = format.freeze(observed.state());
        return frozen == observed.state()
            ? observed
            : new ObservedState<>(frozen, observed.commandHistory());
      }

      @Override
      public void release(ObservedState<S> frozen) {
        format.release(frozen.state());
      }

      @Override
      public OptionalLong digest(ObservedState<S> observed, long maxSize) throws IOException {
        return format.digest(observed.state(), maxSize);
      }

      @Override
      public ObservedState<S> read(InputStream in) throws IOException {
        return restoredFrom(readHistory(in), format.read(in));
      }

      /**
       * Verifies a written snapshot with the application's format. This method must not call this
       * wrapper's {@code read}, because that would overwrite {@code lastReadFromSnapshot}, which
       * {@link #restored} turns into the current state.
       */
      @Override
      public void verify(ObservedState<S> written, InputStream in) throws IOException {
        new DataInputStream(in).readLong();
        try {
          format.verify(written.state(), in);
        } catch (RoundTripException e) {
          oracles.states().notRestorable(e);
          throw e;
        }
      }
    };
  }
}
