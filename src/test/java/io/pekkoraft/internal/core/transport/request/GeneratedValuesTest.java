package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.FullTier;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.protocol.ClientMessage.Propose;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that values of randomly generated types survive serialization. The test compiles the types
 * and values, and sends the values through the formats of the log, of snapshots and of the network.
 * Use {@code -Dvalues.seed} to generate different types, and {@code -Dvalues.types} to set the
 * number of types.
 */
@FullTier
class GeneratedValuesTest {
  private static final long SEED = Long.getLong("values.seed", 1);
  private static final int TYPES = Integer.getInteger("values.types", 120);
  private static final int VALUES_PER_TYPE = 3;

  /**
   * For one type: a command that holds a value and returns it, a machine whose state holds a value,
   * and a machine whose state is the value.
   */
  private static final String CASE =
      """
      public static class CaseNUMBER implements java.util.function.Supplier<List<List<Object>>> {
        record Put(TYPE value) implements Command<TYPE>, CborSerializable {}
        static class Holding extends StateMachine<Put> {
          public Put emptyState() { return null; }
          public CommandHandler<Put> commandHandler() { return null; }
        }
        static class Being extends StateMachine<TYPE> {
          public TYPE emptyState() { return null; }
          public CommandHandler<TYPE> commandHandler() { return null; }
        }
        public List<List<Object>> get() {
          var cases = new ArrayList<List<Object>>();
          for (TYPE value : List.<TYPE>of(VALUES)) {
            cases.add(List.of("TYPE", value, new Put(value), new Holding(), new Being()));
          }
          return cases;
        }
      }
      """;

  private Serialization serialization;

  @Test
  @DisplayName("generated values come back equal and in order from the log, a snapshot and a node")
  void roundTrips(@TempDir Path directory) throws Exception {
    compile(directory);
    var urls = new URL[] {directory.toUri().toURL()};
    try (var loader = new URLClassLoader(urls, getClass().getClassLoader())) {
      var system = ActorSystem.create("generated", ConfigFactory.load(), loader);
      try {
        serialization = SerializationExtension.get(system);
        for (var number = 0; number < TYPES; number++) {
          var cases = loader.loadClass("Generated$Case" + number).getConstructor().newInstance();
          for (var parts : (List<?>) ((Supplier<?>) cases).get()) {
            check((List<?>) parts);
          }
        }
      } finally {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
      }
    }
  }

  private static void compile(Path directory) throws IOException {
    var types = new RandomTypes(SEED);
    var source = new StringBuilder(RandomTypes.PRELUDE);
    for (var number = 0; number < TYPES; number++) {
      var type = types.next(number % 12 == 0 ? 0 : 1 + number % 3);
      var values = Stream.generate(type.value()).limit(VALUES_PER_TYPE).toList();
      source.append(
          CASE.replace("NUMBER", "" + number)
              .replace("TYPE", type.name())
              .replace("VALUES", String.join(", ", values)));
    }
    var file = directory.resolve("Generated.java");
    Files.writeString(file, source.append(types.declarations()).append('}'));
    var classPath = System.getProperty("java.class.path");
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-cp", classPath, file.toString()))
        .isZero();
  }

  private void check(List<?> parts) {
    var type = (String) parts.get(0);
    var value = parts.get(1);
    var command = (Command<?>) parts.get(2);
    try {
      var codec = new PekkoCommandCodec(serialization);
      assertSame(command, codec.decode(codec.encode(command)));
      assertSame(value, codec.decodeResult(codec.encodeResult(value, command.getClass())));
      checkNetwork(command, value);
      checkSnapshot((StateMachine<?>) parts.get(3), command);
      // A state class of the application needs the marker.
      if (!type.matches("(Outer|Sealed|Pair|Either).*")) {
        checkSnapshot((StateMachine<?>) parts.get(4), value);
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError(
          "Seed " + SEED + ", type " + type + ", value " + value + ": " + e, e);
    }
  }

  private void checkNetwork(Command<?> command, Object result) throws IOException {
    var format = new ClientMessageFormat(serialization);
    var system = Adapter.toTyped(serialization.system());
    var sent = format.write(new Propose<>(command, system.ignoreRef()));
    var request = format.readRequest(sent, system.ignoreRef());
    assertSame(command, ((Propose<?>) request).command());

    var reply =
        format.writeReply(
            StatusReply.success(result), ClientMessageFormat.applicationTypeOf(request));
    assertSame(result, ((StatusReply<?>) format.readReply(reply)).getValue());
  }

  @SuppressWarnings("unchecked")
  private <S> void checkSnapshot(StateMachine<S> machine, Object value) throws IOException {
    var state = (S) value;
    var format = machine.snapshotFormat(serialization);
    var out = new ByteArrayOutputStream();
    format.write(state, out);
    format.verify(state, new ByteArrayInputStream(out.toByteArray()));
    var read = format.read(new ByteArrayInputStream(out.toByteArray()));
    assertSame(state, read);
    assertThat(format.digest(read, Long.MAX_VALUE)).isEqualTo(format.digest(state, Long.MAX_VALUE));
  }

  /** The text shows the order of all collections, which {@code equals} ignores for some. */
  private static void assertSame(Object written, Object read) {
    assertThat(read).isEqualTo(written).hasToString(written.toString());
  }
}
