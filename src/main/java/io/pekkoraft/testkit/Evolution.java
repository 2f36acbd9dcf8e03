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
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Checks that a new release of an application can read the data that an earlier release wrote, and
 * computes the same states from it. Otherwise an upgraded peer could fail to read its own log, or
 * could diverge from the peers that still run the earlier release.
 *
 * <p>Record sample commands once for each release, keep the files with the tests, and replay them
 * whenever the tests run:
 *
 * <pre>{@code
 * Evolution.of(new Counter()).record(Path.of("src/test/evolution/1.0"), new Add(1), new Add(2));
 * Evolution.of(new Counter()).replay(Path.of("src/test/evolution/1.0"));
 * }</pre>
 *
 * {@link #record} writes two files for each sample. The first contains the command in the format of
 * the log. The second contains the state after that command in the format of a snapshot. If the
 * command starts or cancels timers, or publishes values to subscribers ({@code thenPublish}), a
 * third file lists these effects. A timer is a command that the state machine schedules for later.
 *
 * <p>A state machine's {@linkplain StateMachine#version() version} identifies the revision of its
 * command handling. The command handler reads the version to apply from {@link
 * CommandContext#version()}. Samples are always replayed with the version with which they were
 * recorded. A release that changes the behavior of a command must therefore raise the version, and
 * keep the old behavior for the earlier versions.
 *
 * @param <State> the type of the state machine's state
 */
public final class Evolution<State> {
  /**
   * The context that is passed to the handler for every command. Recording and replay must use the
   * same context, because a handler may compute the state from the log index or the term.
   */
  private static final CommandContext CONTEXT = CommandContext.of(LogIndex.of(1), Term.of(1));

  private static final String INPUT_SUFFIX = ".input";
  private static final String STATE_SUFFIX = ".state";
  private static final String MESSAGE_SUFFIX = ".message";
  private static final String EFFECTS_SUFFIX = ".effects";

  /**
   * The name of the file that holds the state machine version with which the samples were recorded.
   * The file is not written for version 1.
   */
  private static final String VERSION_FILE = "version";

  private final Config config;
  private final StateMachine<State> machine;

  private Evolution(Config config, StateMachine<State> machine) {
    this.config = config;
    this.machine = machine;
  }

  /**
   * Creates a compatibility check for the commands, states and snapshots of a state machine. The
   * check uses the serializers that are configured in {@code application.conf}.
   */
  public static <State> Evolution<State> of(StateMachine<State> machine) {
    return new Evolution<>(ConfigFactory.load(), machine);
  }

  private Effect<?, State> effectOf(int version, State state, Command<?> command) {
    return machine.commandHandler().handle(CONTEXT.withVersion(version), state, command);
  }

  /**
   * Returns a copy of this check that uses the serializers configured in {@code config} instead of
   * those in {@code application.conf}.
   */
  public Evolution<State> withConfig(Config config) {
    return new Evolution<>(config, machine);
  }

  /**
   * Applies the commands in order, starting from the empty state, and writes each command and the
   * resulting state to files. Choose commands that together cover every type and every field of the
   * commands and the state.
   *
   * @param directory the directory for the recordings of this release, which is created if it does
   *     not exist
   * @throws IllegalStateException if the directory already contains recorded commands
   */
  public void record(Path directory, Command<?>... commands) {
    requireNoRecordings(directory, INPUT_SUFFIX);
    withSerialization(serialization -> {
      var codec = new PekkoCommandCodec(serialization);
      var snapshotFormat = machine.snapshotFormat(serialization);
      var state = machine.emptyState();
      for (var i = 0; i < commands.length; i++) {
        var effect = effectOf(machine.version(), state, commands[i]);
        state = effect.newState().orElse(state);
        var name = baseFileName(i, commands[i]);
        write(directory.resolve(name + INPUT_SUFFIX), codec.encode(commands[i]));
        write(directory.resolve(name + STATE_SUFFIX), Bytes.wrap(serialize(snapshotFormat, state)));
        var effects = new RecordedEffects(codec).linesOf(effect);
        if (!effects.isEmpty()) {
          write(directory.resolve(name + EFFECTS_SUFFIX), String.join("\n", effects));
        }
      }
      if (machine.version() > 1) {
        write(directory.resolve(VERSION_FILE), String.valueOf(machine.version()));
      }
      return null;
    });
  }

  /**
   * Records samples of queries and results, which nodes that run different releases exchange during
   * a rolling upgrade. {@link #replay} checks that the samples can still be deserialized.
   *
   * @param directory the directory for the recordings of this release, which is created if it does
   *     not exist
   * @throws IllegalStateException if the directory already contains recorded messages
   */
  public void recordMessages(Path directory, Object... messages) {
    requireNoRecordings(directory, MESSAGE_SUFFIX);
    withSerialization(serialization -> {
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
   * Checks the current release against the recordings in {@code directory}. Each recorded command
   * is applied to the state that was recorded before it. The resulting state, timers and published
   * values must match the recording. Recorded queries and results must be readable.
   *
   * @throws AssertionError if the directory is missing or empty, the state machine does not
   *     implement the recorded version, a sample cannot be read, a command cannot be applied, or
   *     the outcome of a command differs from the recording. The message names each incompatible
   *     file and the reason
   */
  public void replay(Path directory) {
    var files = files(directory);
    if (files.isEmpty()) {
      throw new AssertionError(
          "Nothing was recorded in " + directory + ". Record samples with the last release first.");
    }
    int version =
        linesOf(directory.resolve(VERSION_FILE)).stream()
            .findFirst()
            .map(Integer::valueOf)
            .orElse(1);
    if (version > machine.version()) {
      throw new AssertionError(
          "The recordings in "
              + directory
              + " have version "
              + version
              + ", but the state machine has only version "
              + machine.version()
              + ". A version must never decrease.");
    }
    if (version < machine.oldestVersion()) {
      throw new AssertionError(
          "The recordings in "
              + directory
              + " have version "
              + version
              + ", but the oldest version that the state machine implements is "
              + machine.oldestVersion()
              + ". Delete them, and keep the recordings of the later versions.");
    }
    var problems =
        withSerialization(serialization -> {
          var found = new ArrayList<String>();
          new Replay(serialization, version, found).run(files);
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
    private final int version;
    private final List<String> problems;

    private Replay(Serialization serialization, int version, List<String> problems) {
      this.version = version;
      this.codec = new PekkoCommandCodec(serialization);
      this.snapshotFormat = machine.snapshotFormat(serialization);
      this.problems = problems;
    }

    private void run(List<Path> files) {
      var before = machine.emptyState();
      for (var file : files) {
        if (file.toString().endsWith(MESSAGE_SUFFIX)) {
          read(file, () -> codec.decode(Bytes.wrap(Files.readAllBytes(file))));
        } else if (file.toString().endsWith(INPUT_SUFFIX)) {
          before = replayInput(file, before);
        }
      }
    }

    /**
     * Replays the recorded command in {@code file}. Returns the state that was recorded after the
     * command, or null if that state cannot be read.
     */
    private State replayInput(Path file, State before) {
      var stateFile = sibling(file, STATE_SUFFIX);
      var input = read(file, () -> (Command<?>) codec.decode(Bytes.wrap(Files.readAllBytes(file))));
      var recorded =
          read(
              stateFile,
              () -> snapshotFormat.read(new ByteArrayInputStream(Files.readAllBytes(stateFile))));
      if (before != null && input != null && recorded != null) {
        compare(file, before, input, recorded);
      }
      return recorded;
    }

    private void compare(Path file, State before, Command<?> command, State recorded) {
      try {
        var effect = effectOf(version, before, command);
        compareEffects(sibling(file, EFFECTS_SUFFIX), effect);
        var computed = effect.newState().orElse(before);
        if (!ContentEquality.areEqual(computed, recorded)
            && !Arrays.equals(
                serialize(snapshotFormat, computed), serialize(snapshotFormat, recorded))) {
          problems.add(
              file.getFileName()
                  + " leads to a different state than was recorded, so peers of the old and the new"
                  + " version would diverge: "
                  + computed
                  + " instead of "
                  + recorded);
        }
      } catch (RuntimeException | LinkageError e) {
        problems.add(
            file.getFileName() + " can't be applied to the recorded state " + before + ": " + e);
      }
    }

    private void compareEffects(Path file, Effect<?, State> effect) {
      var effects = new RecordedEffects(codec);
      var recordedLines = linesOf(file);
      var recorded = read(file, () -> effects.read(recordedLines));
      var computedLines = effects.linesOf(effect);
      var computed = effects.read(computedLines);
      if (recorded != null
          && !computedLines.equals(recordedLines)
          && !ContentEquality.areEqual(computed, recorded)) {
        problems.add(
            file.getFileName()
                + ": the command produces different timers or published values than were recorded,"
                + " so peers of the old and the new version would diverge: "
                + computed
                + " instead of "
                + recorded);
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

  private interface Reading<T> {
    T read() throws IOException;
  }

  private static Path sibling(Path input, String suffix) {
    return Path.of(input.toString().replaceFirst("\\" + INPUT_SUFFIX + "$", suffix));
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

  private static void write(Path file, String text) {
    write(file, Bytes.wrap((text + "\n").getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns the lines of a file, or an empty list if the file does not exist. */
  private static List<String> linesOf(Path file) {
    try {
      return Files.exists(file) ? Files.readAllLines(file) : List.of();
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
      // The file names of a sample start with its number. Compare the number of digits first, so
      // that "1000-" follows "999-".
      Comparator<Path> byDigits =
          Comparator.comparingInt(file -> file.getFileName().toString().indexOf('-'));
      return all.sorted(byDigits.thenComparing(Comparator.naturalOrder())).toList();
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
            .withFallback(IncludedConfigs.withoutNode(config));
    var system = ActorSystem.create(Behaviors.empty(), "evolution", local);
    try {
      return work.apply(SerializationExtension.get(system));
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }
}
