package io.pekkoraft.internal.node;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The state machine whose log was written by release 0.3.0 and is kept in {@code
 * journal/src/test/resources/logs/0.3.0.zip} for {@link KeptLogTest}. Its state is the list of the
 * payments that took effect. This file uses only the API of 0.3.0, and its classes must not be
 * renamed, because the stored data contains their names. The data was written with these commands:
 *
 * <pre>
 * javac -parameters -cp pekko-raft-0.3.0.jar -d classes KeptLedger.java
 * java -cp pekko-raft-0.3.0.jar:classes io.pekkoraft.internal.node.KeptLedger data
 * </pre>
 */
public final class KeptLedger extends StateMachine<KeptLedger.Payments> {
  static final PeerId PEER = PeerId.of("p1");
  private static final Duration YEARS = Duration.ofDays(30_000);

  /** One group has only a log. In the other group, the log follows a snapshot. */
  static final List<String> GROUPS = List.of("log", "snapshot");

  public enum Kind {
    PLAIN,
    NEGATIVE_DELAY,
    NEGATIVE_DELAY_CAUGHT,
    NOTIFICATION_WITHOUT_MARKER,
    NOTIFICATION_WITHOUT_PROPERTIES,
    LARGE_NOTIFICATION,
    TIMER_WITH_SEALED_TYPE,
    LARGE_TIMER
  }

  public record Pay(Kind kind) implements Command<Integer>, CborSerializable {}

  public record Get() implements Query<Payments>, CborSerializable {}

  public record Payments(List<String> names) implements CborSerializable {}

  public record Unmarked(int amount) {}

  public record Opaque(Object content) implements CborSerializable {}

  public sealed interface Reason {}

  public record Overdue(String note) implements Reason {}

  /** The serializer of 0.3.0 can't read this command back, but that of later releases can. */
  public record Remind(Reason reason) implements Command<Integer>, CborSerializable {}

  public record Note(String text) implements Command<Integer>, CborSerializable {}

  @Override
  public Payments emptyState() {
    return new Payments(List.of());
  }

  @Override
  public CommandHandler<Payments> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Pay.class, (state, pay) -> pay(state, pay.kind()).thenReply(state.names().size()))
        .onCommand(Note.class, (state, note) -> Effect().reply(0))
        .build();
  }

  private Effect.Builder<Payments> pay(Payments state, Kind kind) {
    var paid = with(state, kind.name());
    return switch (kind) {
      case PLAIN -> paid;
      case NEGATIVE_DELAY -> paid.thenStartTimer("late", Duration.ofSeconds(-1), new Note(""));
      case NEGATIVE_DELAY_CAUGHT -> {
        try {
          yield paid.thenStartTimer("late", Duration.ofSeconds(-1), new Note(""));
        } catch (IllegalArgumentException e) {
          yield with(state, "caught");
        }
      }
      case NOTIFICATION_WITHOUT_MARKER -> paid.thenPublish(new Unmarked(100));
      case NOTIFICATION_WITHOUT_PROPERTIES -> paid.thenPublish(new Opaque(new Object()));
      case LARGE_NOTIFICATION -> paid.thenPublish(new Note("x".repeat(600_000)));
      case TIMER_WITH_SEALED_TYPE ->
          paid.thenStartTimer("sealed", YEARS, new Remind(new Overdue("")));
      case LARGE_TIMER -> paid.thenStartTimer("large", YEARS, new Note("x".repeat(70_000)));
    };
  }

  private Effect.Builder<Payments> with(Payments state, String name) {
    var names = new ArrayList<>(state.names());
    names.add(name);
    return Effect().persist(new Payments(names));
  }

  @Override
  public QueryHandler<Payments> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Get.class, (state, get) -> state).build();
  }

  static ActorSystem<Void> startSystem(Path data) {
    var config =
        ConfigFactory.parseString(
                "pekko-raft { client.timeout = 60s, limits-for-tests.wal.segment-size = 64 KiB }")
            .withValue("pekko-raft.data-dir", ConfigValueFactory.fromAnyRef(data.toString()));
    return ActorSystem.create(
        Behaviors.empty(), "ledger", config.withFallback(ConfigFactory.defaultReference()));
  }

  static RaftGroup spawn(ActorSystem<?> system, String name) {
    return RaftGroup.spawn(system, name, Set.of(PEER), KeptLedger::new);
  }

  /** Proposes a payment of each kind, and prints the outcomes. */
  public static void main(String[] arguments) {
    var system = startSystem(Path.of(arguments[0]));
    try {
      for (var name : GROUPS) {
        var group = spawn(system, name);
        for (var kind : Kind.values()) {
          var outcome =
              group
                  .propose(new Pay(kind))
                  .handle((result, failure) -> failure == null ? "ok" : "failed");
          System.out.println(name + " " + kind + " " + outcome.toCompletableFuture().join());
          if (kind == Kind.PLAIN && name.equals("snapshot")) {
            group.admin().takeSnapshot(PEER, Duration.ofMinutes(1)).toCompletableFuture().join();
          }
        }
        System.out.println(group.read(new Get()).toCompletableFuture().join());
      }
    } finally {
      system.terminate();
    }
  }
}
