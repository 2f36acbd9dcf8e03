package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.sharding.RaftEntity;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Checks that a new version of an application reads the data that the previous version wrote, and
 * computes the same states. Record samples once for each release, keep the files with the tests,
 * and replay them in each build:
 *
 * <pre>{@code
 * Evolution.of(new Counter()).record(Path.of("src/test/evolution/1.0"), new Add(1), new Add(2));
 * Evolution.of(new Counter()).replay(Path.of("src/test/evolution/1.0"));
 * }</pre>
 *
 * <p>{@link #record} writes two files for each sample. One contains the input (the command of a
 * state machine, or the event of an entity) in the format of the log. The other contains the state
 * after that input in the format of a snapshot.
 *
 * @param <Input> the commands of a state machine, or the events of an entity
 * @param <State> the state of the state machine or entity
 */
public final class Evolution<Input, State> {
  /**
   * The context of every command. Recording and replay must use the same context, because a handler
   * may compute the state from the log index or the term.
   */
  private static final CommandContext CONTEXT = CommandContext.of(LogIndex.of(1), Term.of(1));

  private static final String INPUT_SUFFIX = ".input";
  private static final String STATE_SUFFIX = ".state";
  private static final String MESSAGE_SUFFIX = ".message";

  private final Config config;
  private final Supplier<State> empty;
  private final Inputs<Input, State> handler;
  private final Function<Serialization, SnapshotFormat<State>> format;

  /** Applies inputs, and converts them to and from the content of their files. */
  interface Inputs<Input, State> {
    State apply(State state, Input input);

    default Bytes write(PekkoCommandCodec codec, Input input) {
      return codec.encode(input);
    }

    @SuppressWarnings("unchecked") // The file was written from an Input.
    default List<Input> read(PekkoCommandCodec codec, Bytes content) {
      return List.of((Input) codec.decode(content));
    }
  }

  private Evolution(
      Config config,
      Supplier<State> empty,
      Inputs<Input, State> handler,
      Function<Serialization, SnapshotFormat<State>> format) {
    this.config = config;
    this.empty = empty;
    this.handler = handler;
    this.format = format;
  }

  /** Creates a check of the commands, states and snapshots of a state machine. */
  public static <State> Evolution<Command<?>, State> of(StateMachine<State> machine) {
    var handler = machine.commandHandler();
    return new Evolution<>(
        ConfigFactory.load(),
        machine::emptyState,
        (state, command) -> stateAfter(state, handler.handle(CONTEXT, state, command)),
        machine::snapshotFormat);
  }

  private static <State> State stateAfter(State state, Effect<?, State> effect) {
    return effect.newState().orElse(state);
  }

  /**
   * Creates a check of the events and states of an entity, through its adapters. The state, or what
   * the snapshot adapter makes of it, must be serializable.
   */
  public static <Event, State> Evolution<Event, State> of(RaftEntity<?, Event, State> entity) {
    return new Evolution<>(
        ConfigFactory.load(),
        entity::emptyState,
        new EntitySamples<>(entity),
        serialization -> EntitySamples.states(entity, serialization));
  }

  /**
   * Returns a copy that uses the serializers of {@code config} instead of {@code application.conf}.
   */
  public Evolution<Input, State> withConfig(Config config) {
    return new Evolution<>(config, empty, handler, format);
  }

  /**
   * Applies the inputs one after the other, and writes each of them and the state after it to
   * files. Choose inputs that together cover every type and every field of the inputs and the
   * state.
   *
   * @param directory the directory of this release; created if it does not exist
   * @param inputs commands of a state machine or events of an entity
   * @throws IllegalStateException if the directory has recorded inputs already
   */
  @SafeVarargs
  public final void record(Path directory, Input... inputs) {
    requireNoRecordings(directory, INPUT_SUFFIX);
    withSerialization(
        serialization -> {
          var codec = new PekkoCommandCodec(serialization);
          var snapshotFormat = format.apply(serialization);
          var state = empty.get();
          for (var i = 0; i < inputs.length; i++) {
            state = handler.apply(state, inputs[i]);
            var name = baseFileName(i, inputs[i]);
            write(directory.resolve(name + INPUT_SUFFIX), handler.write(codec, inputs[i]));
            write(
                directory.resolve(name + STATE_SUFFIX),
                Bytes.wrap(serialize(snapshotFormat, state)));
          }
          return null;
        });
  }

  /**
   * Records samples of the messages that nodes of different versions exchange during an upgrade:
   * commands to entities, and replies. {@link #replay} checks that they can still be read.
   *
   * @param directory the directory of this release; created if it does not exist
   * @throws IllegalStateException if the directory has recorded messages already
   */
  public void recordMessages(Path directory, Object... messages) {
    requireNoRecordings(directory, MESSAGE_SUFFIX);
    withSerialization(
        serialization -> {
          var codec = new PekkoCommandCodec(serialization);
          for (var i = 0; i < messages.length; i++) {
            write(
                directory.resolve(baseFileName(i, messages[i]) + MESSAGE_SUFFIX),
                codec.encode(messages[i]));
          }
          return null;
        });
  }

  /**
   * Reads all recorded files. Applies each input to the state that was recorded before it, and
   * compares the result with the state that was recorded after it.
   *
   * @throws AssertionError if nothing was recorded, a file can't be read, an input can't be
   *     applied, or the state is not the recorded one; the message names each file and the reason
   */
  public void replay(Path directory) {
    var files = files(directory);
    if (files.isEmpty()) {
      throw new AssertionError(
          "Nothing was recorded in " + directory + ". Record samples with the last release first.");
    }
    var problems =
        withSerialization(
            serialization -> {
              var found = new ArrayList<String>();
              new Replay(serialization, found).run(files);
              return found;
            });
    if (!problems.isEmpty()) {
      throw new AssertionError(
          "This version is incompatible with the recordings in "
              + directory
              + ":\n  "
              + String.join("\n  ", problems));
    }
  }

  private final class Replay {
    private final PekkoCommandCodec codec;
    private final SnapshotFormat<State> snapshotFormat;
    private final List<String> problems;

    private Replay(Serialization serialization, List<String> problems) {
      this.codec = new PekkoCommandCodec(serialization);
      this.snapshotFormat = format.apply(serialization);
      this.problems = problems;
    }

    private void run(List<Path> files) {
      var before = new Known<>(empty.get());
      for (var file : files) {
        if (file.toString().endsWith(MESSAGE_SUFFIX)) {
          read(file, () -> codec.decode(Bytes.wrap(Files.readAllBytes(file))));
        } else if (file.toString().endsWith(INPUT_SUFFIX)) {
          before = replayInput(file, before);
        }
      }
    }

    /**
     * Replays one input file. Returns the state that was recorded after the input, or null if that
     * state can't be read.
     */
    private Known<State> replayInput(Path file, Known<State> before) {
      var stateFile =
          Path.of(file.toString().replaceFirst("\\" + INPUT_SUFFIX + "$", STATE_SUFFIX));
      var input = read(file, () -> handler.read(codec, Bytes.wrap(Files.readAllBytes(file))));
      var recorded =
          read(
              stateFile,
              () ->
                  new Known<>(
                      snapshotFormat.read(
                          new ByteArrayInputStream(Files.readAllBytes(stateFile)))));
      if (before != null && input != null && recorded != null) {
        compare(file, before.state(), input, recorded.state());
      }
      return recorded;
    }

    private void compare(Path file, State before, List<Input> inputs, State recorded) {
      try {
        var computed = before;
        for (var input : inputs) {
          computed = handler.apply(computed, input);
        }
        if (!Objects.equals(computed, recorded)
            && !Arrays.equals(
                serialize(snapshotFormat, computed), serialize(snapshotFormat, recorded))) {
          problems.add(
              file.getFileName()
                  + " leads to another state, so peers of the old and the new version would"
                  + " diverge: "
                  + computed
                  + " instead of "
                  + recorded);
        }
      } catch (RuntimeException | LinkageError e) {
        problems.add(
            file.getFileName() + " can't be applied to the recorded state " + before + ": " + e);
      }
    }

    private <T> T read(Path file, Reading<T> reading) {
      try {
        return reading.read();
      } catch (IOException | RuntimeException | LinkageError e) {
        problems.add(file.getFileName() + " can't be read: " + e);
        return null;
      }
    }
  }

  /** A state that could be read. The state of an entity may be null. */
  private record Known<State>(State state) {}

  private interface Reading<T> {
    T read() throws IOException;
  }

  private static String baseFileName(int index, Object sample) {
    return String.format(Locale.ROOT, "%03d-%s", index + 1, sample.getClass().getSimpleName());
  }

  private static <State> byte[] serialize(SnapshotFormat<State> format, State state) {
    try {
      var out = new ByteArrayOutputStream();
      var frozen = format.freeze(state);
      format.write(frozen, out);
      format.release(frozen);
      return out.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void write(Path file, Bytes bytes) {
    try {
      Files.createDirectories(file.getParent());
      var content = bytes.buffer();
      var copy = new byte[content.remaining()];
      content.get(copy);
      Files.write(file, copy);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Path> files(Path directory) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var all = Files.list(directory)) {
      return all.sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void requireNoRecordings(Path directory, String suffix) {
    if (files(directory).stream().anyMatch(file -> file.toString().endsWith(suffix))) {
      throw new IllegalStateException(
          directory
              + " already has recordings, which must not be overwritten. Record into another"
              + " directory.");
    }
  }

  private <T> T withSerialization(Function<Serialization, T> work) {
    var local =
        ConfigFactory.parseString("pekko { actor.provider = local, loglevel = ERROR }")
            .withFallback(config);
    var system = ActorSystem.create(Behaviors.empty(), "evolution", local);
    try {
      return work.apply(SerializationExtension.get(system));
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }
}
