package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two releases of an application on real nodes. */
@FullTier
class MixedReleasesTest {
  private static final String SETTINGS =
      """
      pekko-raft {
        election-timeout { min = 2s, max = 4s }
        leadership.disk-timeout = 20s
        leadership.priorities { new = 2 }
        node.unreachable-after = 10s
        client.timeout = 60s
      }
      """;

  private static final String BOTH_RELEASES =
      """
      package shop;
      import io.pekkoraft.*;
      public class Commands {
        public sealed interface Op {}
        public record Put(Color color) implements Op {}
        @com.fasterxml.jackson.annotation.JsonTypeInfo(
            use = com.fasterxml.jackson.annotation.JsonTypeInfo.Id.CLASS)
        public interface Plugin {}
        public record Paint(Color color) implements Plugin {}
        public record Run(java.util.List<Plugin> plugins)
            implements Command<Long>, CborSerializable {}
        static Run run(Plugin plugin) { return new Run(java.util.List.of(plugin)); }
        public record Wait(int millis) implements Plugin {}
        public static Object knownPlugin() { return run(new Wait(1)); }
        public static Object knownPaint() { return run(new Paint(Color.RED)); }
        public record Txn(java.util.List<Op> ops) implements Command<Long>, CborSerializable {}
        static Txn txn(Op op) { return new Txn(java.util.List.of(op)); }
        public static Object known() { return txn(new Put(Color.RED)); }
      """;

  private static final String OLD_RELEASE = "public enum Color { RED } }";

  private static final String NEW_RELEASE =
      """
        public enum Color { RED, BLUE }
        public record Move() implements Op {}
        public record Touch() implements Command<Long>, CborSerializable {}
        public record Print(int pages) implements Plugin {}
        public static Object newPlugin() { return run(new Print(1)); }
        public static Object newPaint() { return run(new Paint(Color.BLUE)); }
        public static Object newConstant() { return txn(new Put(Color.BLUE)); }
        public static Object newSubtype() { return txn(new Move()); }
        public static Object newClass() { return new Touch(); }
      }
      """;

  private static final class Counter extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (_, count, _) -> Effect().persist(count + 1).thenReply(count + 1);
    }
  }

  @Test
  @DisplayName("a new class, subtype or enum constant is refused until the old member is removed")
  void onlyTheLeaderIsNew(@TempDir Path directory) throws Exception {
    try (var newer = compile(directory.resolve("new"), NEW_RELEASE);
        var older = compile(directory.resolve("old"), OLD_RELEASE);
        var nodes = new ConnectedNodes(SETTINGS)) {
      start(nodes, "new", newer);
      start(nodes, "old", older);
      var group = spawn(nodes, "new");
      spawn(nodes, "old");
      var leader = PeerId.of("new");
      awaitUntil(
          () -> await(group.admin().leader()).map(it -> it.id()).equals(Optional.of(leader)));
      var client = RaftClient.start(group);

      var count = 0L;
      for (var name : List.of("newConstant", "newSubtype", "newClass", "newPlugin", "newPaint")) {
        for (var known : List.of("known", "knownPlugin", "knownPaint")) {
          assertThat(await(client.propose(command(newer, known)))).isEqualTo(++count);
        }
        assertThatThrownBy(() -> await(client.propose(command(newer, name))), name)
            .hasCauseInstanceOf(CommandRefused.class)
            .hasMessageContaining("[old]");
      }

      await(group.admin().changeMembership(await(group.admin().members()).change().remove("old")));
      assertThat(await(client.propose(command(newer, "newSubtype")))).isEqualTo(count + 1);
    }
  }

  record Touch() implements Command<Long>, CborSerializable {}

  /** Both releases have the class {@link Touch}, but only one has a handler for it. */
  private static final class Touchable extends StateMachine<Long> {
    private final boolean handlesTouch;

    Touchable(boolean handlesTouch) {
      this.handlesTouch = handlesTouch;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      var builder =
          newCommandHandlerBuilder()
              .onCommand(
                  SumMachine.Add.class, (count, _) -> Effect().persist(count).thenReply(count));
      if (handlesTouch) {
        builder.onCommand(Touch.class, (count, _) -> Effect().persist(count + 1).thenReply(count));
      }
      return builder.build();
    }
  }

  @Test
  @DisplayName("a command is refused if only the leader, or only a follower, has a handler for it")
  void handlerOnOneMember() throws Exception {
    try (var nodes = new ConnectedNodes(SETTINGS)) {
      var leader = PeerId.of("new");
      nodes.start(leader, FreePorts.next());
      nodes.start(PeerId.of("old"), FreePorts.next());
      for (var onLeader : List.of(true, false)) {
        var group = spawn(nodes, "new", "touch-" + onLeader, () -> new Touchable(onLeader));
        spawn(nodes, "old", "touch-" + onLeader, () -> new Touchable(!onLeader));
        awaitUntil(
            () -> await(group.admin().leader()).map(it -> it.id()).equals(Optional.of(leader)));
        var client = RaftClient.start(group);

        assertThatThrownBy(() -> await(client.propose(new Touch())))
            .hasCauseInstanceOf(CommandRefused.class)
            .hasMessageContainingAll("[old]", "handler");
        assertThat(await(client.propose(new SumMachine.Add(1)))).isZero();
      }
    }
  }

  record Unserializable() implements Command<Long> {}

  /** Starts a timer with the command {@code due} for each {@link Touch}. */
  private static final class Reminder extends StateMachine<Long> {
    private final Command<Long> due;
    private final Runnable onTouch;

    Reminder(Command<Long> due, Runnable onTouch) {
      this.due = due;
      this.onTouch = onTouch;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(SumMachine.Add.class, (count, _) -> Effect().persist(count).thenReply(count))
          .onCommand(Unserializable.class, (count, _) -> Effect().persist(count).thenReply(count))
          .onCommand(
              Touch.class,
              (count, _) -> {
                onTouch.run();
                return Effect()
                    .persist(count + 1)
                    .thenStartTimer("due", Duration.ofHours(1), due)
                    .thenReply(count + 1);
              })
          .build();
    }
  }

  @Test
  @DisplayName("a follower that alone can serialize a timer does not apply what the leader skips")
  void serializerOnFollower() throws Exception {
    var started = new CompletableFuture<Void>();
    var mayFinish = new CompletableFuture<Void>();
    var touchesOnFollower = new AtomicInteger();
    Runnable slowly =
        () -> {
          started.complete(null);
          mayFinish.join();
        };
    try (var nodes = new ConnectedNodes(SETTINGS, "new", "old")) {
      var leader = spawn(nodes, "new", "due", () -> new Reminder(new Unserializable(), slowly));
      var follower =
          spawn(
              nodes,
              "old",
              "due",
              () -> new Reminder(new SumMachine.Add(1), touchesOnFollower::incrementAndGet));
      awaitUntil(() ->
          await(leader.admin().leader()).map(it -> it.id()).equals(Optional.of(PeerId.of("new"))));
      await(RaftClient.start(leader).propose(new SumMachine.Add(1)));

      var touch = leader.propose(new Touch());
      try {
        await(started);
        // The message with the next entry carries the commit index that the leader announces.
        var last = await(leader.admin().status()).get(PeerId.of("new")).lastIndex();
        leader.propose(new SumMachine.Add(1));
        awaitUntil(
            () -> await(follower.admin().status()).get(PeerId.of("old")).lastIndex().isAfter(last));
        assertThat(
                await(follower.admin().status())
                    .get(PeerId.of("old"))
                    .commitIndex()
                    .isAtLeast(last))
            .isFalse();
      } finally {
        mayFinish.complete(null);
      }

      assertThatThrownBy(() -> await(touch)).hasCauseInstanceOf(CommandFailed.class);
      var skip = await(leader.admin().status()).get(PeerId.of("new")).lastIndex();
      awaitUntil(() ->
          await(follower.admin().status()).get(PeerId.of("old")).lastApplied().isAtLeast(skip));
      assertThat(touchesOnFollower).hasValue(0);
    }
  }

  private static void start(ConnectedNodes nodes, String id, ClassLoader release) {
    var thread = Thread.currentThread();
    var before = thread.getContextClassLoader();
    thread.setContextClassLoader(release);
    try {
      nodes.start(PeerId.of(id), FreePorts.next());
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static RaftGroup spawn(ConnectedNodes nodes, String id) {
    return spawn(nodes, id, "shop", Counter::new);
  }

  private static RaftGroup spawn(
      ConnectedNodes nodes, String id, String group, Supplier<StateMachine<?>> machine) {
    var system = nodes.system(id);
    return RaftGroup.spawn(
        system, group, PeerId.of(id), nodes.addresses(), machine, RaftSettings.create(system));
  }

  @SuppressWarnings("unchecked")
  private static Command<Long> command(ClassLoader release, String name) throws Exception {
    return (Command<Long>) release.loadClass("shop.Commands").getMethod(name).invoke(null);
  }

  private static URLClassLoader compile(Path directory, String rest) throws Exception {
    var source = Files.createDirectories(directory).resolve("Commands.java");
    Files.writeString(source, BOTH_RELEASES + rest);
    var library =
        Path.of(CborSerializable.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    var jackson =
        Path.of(JsonTypeInfo.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    var options =
        Stream.of(
                "-proc:none",
                "-cp",
                library + File.pathSeparator + jackson,
                "-d",
                directory,
                source)
            .map(Object::toString);
    var compiler = ToolProvider.getSystemJavaCompiler();
    assertThat(compiler.run(null, null, null, options.toArray(String[]::new))).isZero();
    return new URLClassLoader(
        new URL[] {directory.toUri().toURL()}, CborSerializable.class.getClassLoader());
  }
}
