package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.apply.CommandCodec;
import io.pekkoraft.internal.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.util.ApplicationCode;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.pekko.serialization.Serialization;

/**
 * Wraps the user's state machine and reports to the oracles. The wrapper's state is the user's
 * state and the commands that led to it. A snapshot contains only the index of the last of these
 * commands; when the snapshot is read, {@link AppliedOracle} provides the commands for that index.
 */
final class ObservedStateMachine<S> extends StateMachine<ObservedStateMachine.Seen<S>> {
  private final PeerId peer;
  private final StateMachine<S> machine;
  private final Oracles oracles;
  private final Runnable beforeCommand;
  private Seen<S> current;
  private Seen<S> read;
  private SnapshotFormat<S> format;
  private CommandCodec codec;

  /** A state and the commands that led to it. */
  record Seen<S>(S state, CommandHistory commandHistory) {}

  ObservedStateMachine(
      PeerId peer, StateMachine<S> machine, Oracles oracles, Runnable beforeCommand) {
    this.peer = peer;
    this.machine = machine;
    this.oracles = oracles;
    this.beforeCommand = beforeCommand;
  }

  /** The commands that led to the current state. */
  List<Command<?>> applied() {
    return current == null ? List.of() : current.commandHistory().commands();
  }

  /** Compares the current state with those of peers that have applied the same commands. */
  void compare() {
    if (current != null) {
      oracles.states().inTheEnd(peer, current, format);
    }
  }

  /**
   * Called when the peer has installed a snapshot: the state that was read last becomes the current
   * one.
   */
  void restored() {
    current = read;
  }

  @Override
  public Seen<S> emptyState() {
    return new Seen<>(machine.emptyState(), CommandHistory.none());
  }

  @Override
  public CommandHandler<Seen<S>> commandHandler() {
    var handler = machine.commandHandler();
    return (context, seen, command) -> {
      beforeCommand.run();
      Effect<?, S> effect;
      try {
        effect =
            ApplicationCode.call(
                () -> Objects.requireNonNull(handler.handle(context, seen.state(), command)));
      } catch (ApplicationFailure failure) {
        if (failure.isDeterministic()) { // Otherwise the peer may apply the command later.
          applied(context, command, seen);
        }
        throw failure;
      }
      current =
          new Seen<>(
              effect.newState().orElse(seen.state()),
              seen.commandHistory().append(context.index(), command));
      applied(context, command, current);
      requireSerializable(command, effect.result());
      return new Effect<>(Optional.of(current), effect.result());
    };
  }

  private void applied(CommandContext context, Command<?> command, Seen<S> after) {
    oracles.applied(peer, context.index(), context.term(), command);
    oracles.states().applied(peer, context.index(), command, after, format);
  }

  @Override
  public QueryHandler<Seen<S>> queryHandler() {
    var handler = machine.queryHandler();
    return (seen, query) -> {
      var result = handler.answer(seen.state(), query);
      requireSerializable(query, query);
      requireSerializable(query, result);
      return result;
    };
  }

  /** Checks that a query or a result can be sent to another node. */
  private void requireSerializable(Object request, Object sent) {
    try {
      codec.decode(codec.encode(sent));
    } catch (ApplicationFailure e) {
      oracles.notSerializable(request, sent, e);
    }
  }

  @Override
  public SnapshotFormat<Seen<S>> snapshotFormat(Serialization serialization) {
    format = machine.snapshotFormat(serialization);
    codec = new PekkoCommandCodec(serialization);
    oracles.states().begins(machine.emptyState(), format);
    return new SnapshotFormat<>() {
      @Override
      public void write(Seen<S> seen, OutputStream out) throws IOException {
        oracles.applied().wrote(peer, seen.commandHistory());
        oracles.states().wrote(seen.commandHistory().lastIndex(), seen.state());
        new DataOutputStream(out).writeLong(seen.commandHistory().lastIndex().value());
        format.write(seen.state(), out);
      }

      @Override
      public OptionalLong digest(Seen<S> seen, long maxSize) throws IOException {
        return format.digest(seen.state(), maxSize);
      }

      @Override
      public Seen<S> read(InputStream in) throws IOException {
        var commandHistory =
            oracles.applied().historyThrough(LogIndex.of(new DataInputStream(in).readLong()));
        read = new Seen<>(format.read(in), commandHistory);
        oracles.states().read(peer, commandHistory.lastIndex(), read.state(), format);
        return read;
      }

      /** Does not call {@code read}, which keeps the state for {@link #restored}. */
      @Override
      public void verify(InputStream in) throws IOException {
        new DataInputStream(in).readLong();
        format.verify(in);
      }
    };
  }
}
