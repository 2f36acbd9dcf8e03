package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.entity.EntityProcessor;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.Load;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the processing of commands step by step, on an event store that the test controls. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ActiveEntitiesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_WAITING = 50;
  private static final String A = "Words|a";

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Queue<Submitted<?>> submitted = new ArrayDeque<>();
  private final List<String> outcomes = new ArrayList<>();
  private final List<String> loads = new ArrayList<>();
  private InMemoryEventGroup store;
  private EntityLimits limits;
  private ActiveEntities entities;
  private long now;
  private long nanosPerEvent;

  private record Submitted<R>(EventRequest<R> request, BiConsumer<R, Throwable> callback) {
    void answer(EventGroup store) {
      store.submit(request, callback);
    }
  }

  /** Appends the words of a command to its mutable state. A command without words reads. */
  private final class Words extends RaftEntity<String, String, List<String>> {
    @Override
    public List<String> emptyState() {
      return new ArrayList<>();
    }

    @Override
    public CommandHandler<String, String, List<String>> commandHandler() {
      return (words, command) -> {
        var effect =
            switch (command) {
              case "" -> Effect().none();
              case "delete" -> Effect().delete();
              case "repeat" -> Effect().persist(words.get(0));
              case "badCallback" ->
                  Effect()
                      .persist(command)
                      .thenRun(
                          () -> {
                            throw new StackOverflowError();
                          });
              default -> Effect().persist(List.of(command.split(" ")));
            };
        return effect.thenRun((List<String> after) -> outcomes.add(after.toString()));
      };
    }

    @Override
    public EventHandler<List<String>, String> eventHandler() {
      return (words, word) -> {
        now += nanosPerEvent;
        words.add(word);
        if (word.equals("bad")) {
          throw new IllegalStateException("A bad word.");
        }
        return words;
      };
    }
  }

  @BeforeEach
  void setUp() {
    List.of(tasks, submitted, outcomes, loads).forEach(Collection::clear);
    nanosPerEvent = 0;
    store = new InMemoryEventGroup(1 << 20, () -> 1);
    limits = new EntityLimits(new EntitySettings(Duration.ofMinutes(2), MAX_WAITING), 10_000);
    var group =
        new EventGroup() {
          @Override
          public <R> void submit(EventRequest<R> request, BiConsumer<R, Throwable> callback) {
            submitted.add(new Submitted<>(request, callback));
          }
        };
    var type =
        Entity.of(
            EntityTypeKey.create(String.class, "Words"),
            context -> {
              loads.add(context.getEntityId());
              return new Words();
            });
    var environment = new EntityEnvironment(kit.system(), group, tasks::add, () -> now);
    entities =
        new ActiveEntities(
            id -> new EntityProcessor(type, id, environment), limits, () -> now, tasks::add);
    entities.leadershipGained();
  }

  private CommandDelivery send(String id, String command) {
    var delivery =
        CommandDelivery.of(
            () -> now,
            id,
            command,
            failure -> outcomes.add(failure.getClass().getSimpleName()),
            TIMEOUT);
    entities.deliver(delivery);
    runTasks();
    return delivery;
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
      entities.retry();
    }
  }

  private void answerNext() {
    submitted.remove().answer(store);
    runTasks();
  }

  private void failNext(Throwable failure) {
    submitted.remove().callback().accept(null, failure);
    runTasks();
  }

  private void answerAll() {
    while (!submitted.isEmpty()) {
      answerNext();
    }
  }

  /** Runs a command to its end, and forgets its outcome. */
  private void given(String id, String command) {
    send(id, command);
    answerAll();
    outcomes.clear();
  }

  private void otherWriterAppends(long sequenceNr, String word) {
    var payload = new PayloadCodec(kit.system()).encode(word);
    store.execute(
        new Append(
            A,
            sequenceNr - 1,
            List.of(
                new EventRecord(sequenceNr, 0, "other", payload, "", Optional.empty(), Set.of()))));
  }

  @Test
  @DisplayName("a command is decided after the previous one is committed and answered")
  void oneAtATime() {
    given(A, "");
    send(A, "x");
    send(A, "y");
    assertThat(submitted).hasSize(1);
    assertThat(outcomes).isEmpty();
    answerAll();
    assertThat(outcomes).containsExactly("[x]", "[x, y]");
  }

  @Test
  @DisplayName("a read does not trust the load before it, which a deposed leader may have served")
  void outdatedLoad() {
    otherWriterAppends(1, "x");
    send(A, "");
    submitted.remove().answer(new InMemoryEventGroup(1 << 20, () -> 1));
    runTasks();
    answerAll();
    assertThat(outcomes).containsExactly("[x]");
  }

  @Test
  @DisplayName("a failed command leaves no trace in a mutable state, and later commands go on")
  void failedCommand() {
    send(A, "x");
    send(A, "y bad");
    send(A, "z");
    answerAll();
    assertThat(outcomes).containsExactly("[x]", "CommandFailed", "[x, z]");
  }

  @Test
  @DisplayName(
      "a write that is refused or has an unknown outcome is not repeated, and leaves no trace in"
          + " the state")
  void failedWrites() {
    for (var failure : List.of(new Overloaded("full"), new OutcomeUnknown("lost"))) {
      given(A, "");
      send(A, "x");
      send(A, "");
      failNext(failure);
      answerAll();
      assertThat(outcomes).containsExactly(failure.getClass().getSimpleName(), "[]");
    }
  }

  @Test
  @DisplayName(
      "a read without a quorum is repeated, and no event is applied twice to a mutable state")
  void failedRead() {
    given(A, "x");
    send(A, "");
    failNext(new OutcomeUnknown("no quorum"));
    answerAll();
    assertThat(outcomes).containsExactly("[x]");
  }

  @Test
  @DisplayName(
      "a failure, a read and a write that were decided on an outdated state are decided again")
  void outdatedState() {
    given(A, "");
    otherWriterAppends(1, "x");
    send(A, "repeat");
    answerAll();
    otherWriterAppends(3, "y");
    send(A, "");
    answerAll();
    otherWriterAppends(4, "z");
    send(A, "end");
    answerAll();
    assertThat(outcomes).containsExactly("[x, x]", "[x, x, y]", "[x, x, y, z, end]");
  }

  @Test
  @DisplayName("reads share a confirmation only if they arrived before it was requested")
  void sharedConfirmation() {
    given(A, "x");
    send(A, "");
    send(A, "");
    send(A, "");
    answerNext();
    assertThat(outcomes).hasSize(1);
    answerNext();
    assertThat(outcomes).hasSize(3);
  }

  @Test
  @DisplayName("if a callback throws after the commit, the command counts as executed")
  void failedCallback() {
    send(A, "badCallback");
    send(A, "");
    answerAll();
    assertThat(outcomes).containsExactly("ResultLost", "[badCallback]");
  }

  @Test
  @DisplayName("without a leader, commands keep their order until they expire")
  void noLeader() {
    given(A, "");
    send(A, "x");
    now += TIMEOUT.toNanos();
    send(A, "y");
    send(A, "z");
    now++;
    failNext(new NotLeader(Optional.empty()));
    failNext(new NotLeader(Optional.empty()));
    answerAll();
    assertThat(outcomes).containsExactly("NotLeader", "[y]", "[y, z]");
  }

  @Test
  @DisplayName("a command can be cancelled only until it is decided")
  void cancellation() {
    given(A, "");
    assertThat(send(A, "x").cancel()).isEmpty();
    assertThat(send(A, "y").cancel()).isPresent();
    answerAll();
    assertThat(outcomes).containsExactly("[x]");
  }

  @Test
  @DisplayName("commands beyond max-waiting are refused")
  void maxWaiting() {
    for (var i = 0; i < MAX_WAITING + 2; i++) {
      send(A, "x");
    }
    assertThat(outcomes).containsExactly("Overloaded");
  }

  @Test
  @DisplayName(
      "after a loss of leadership, waiting commands are returned, and a committed one is answered")
  void lostLeadership() {
    given(A, "");
    send(A, "x");
    send(A, "y");
    entities.leadershipLost();
    answerAll();
    assertThat(outcomes).containsExactly("NotLeader", "[x]");
    assertThat(entities.hasIdle()).isFalse();
  }

  @Test
  @DisplayName(
      "after a loss of leadership, a running command is returned once it is known to have no"
          + " effect")
  void returnsRunningCommand() {
    given(A, "");
    send(A, "x");
    entities.leadershipLost();
    assertThat(outcomes).isEmpty();

    failNext(new NotLeader(Optional.empty()));
    assertThat(outcomes).containsExactly("NotLeader");
  }

  @Test
  @DisplayName("an entity that deletes itself leaves memory and store, and can begin again")
  void deletion() {
    given(A, "x y");
    given(A, "delete");
    assertThat(entities.hasIdle()).isFalse();
    assertThat(store.execute(new Load(A)).page().events()).isEmpty();
    send(A, "z");
    answerAll();
    assertThat(outcomes).containsExactly("[z]");
  }

  @Test
  @DisplayName("beyond the memory budget, the least recently used entities are passivated")
  void boundedMemory() {
    for (var i = 0; i < 30; i++) {
      given("Words|" + i, "x");
      given(A, "");
    }
    send("Words|28", "");
    send("Words|15", "");
    answerAll();
    assertThat(loads).containsOnlyOnce("a").endsWith("29", "15");
    assertThat(outcomes).containsExactly("[x]", "[x]");
  }

  @Test
  @DisplayName(
      "large states count with their size, and a group returns memory that another one needs")
  void largeStates() {
    given(A, "x".repeat(1000));
    given("Words|b", "x".repeat(1000));
    given(A, "");
    limits.leadershipGained("another group");
    limits.addUsedBytes(5000);
    entities.passivateIdle();
    given("Words|b", "");
    assertThat(loads).containsExactly("a", "b", "b");
  }

  @Test
  @DisplayName("an entity above its group's share is loaded once while the node has memory")
  void longHistory() {
    for (var group = 0; group < 15; group++) {
      limits.leadershipGained(group);
    }
    given(A, "x".repeat(2000));
    for (var turn = 0; turn < 20; turn++) {
      given("Words|b", "x");
      given(A, "x");
    }
    assertThat(loads).containsExactly("a", "b");
  }

  @Test
  @DisplayName("an entity is passivated after passivate-idle-after")
  void idleEntity() {
    given(A, "x");
    now += Duration.ofMinutes(2).toNanos() - 1;
    entities.passivateIdle();
    assertThat(entities.hasIdle()).isTrue();
    now++;
    entities.passivateIdle();
    assertThat(entities.hasIdle()).isFalse();
  }

  @Test
  @DisplayName("a limited number of entities load at once, and the others wait")
  void limitedLoads() {
    for (var i = 0; i < 600; i++) {
      send("Words|" + i, "x");
    }
    assertThat(submitted).hasSize(EntityLimits.MAX_LOADS);
    answerAll();
    assertThat(outcomes).hasSize(600).containsOnly("[x]");
  }

  @Test
  @DisplayName(
      "an entity whose event can't be applied is refused and logged, and others are not affected")
  void unloadableEntity() {
    otherWriterAppends(1, "bad");
    LoggingTestKit.error("Words|a can't be loaded at sequence number 1")
        .expect(
            kit.system(),
            () -> {
              send(A, "");
              send(A, "");
              answerAll();
              return null;
            });
    send("Words|b", "x");
    answerAll();
    assertThat(outcomes).containsExactly("CommandRefused", "CommandRefused", "[x]");
  }

  @Test
  @DisplayName("a slow replay of several pages is complete, and is reported with advice")
  void slowLoad() {
    for (var i = 1; i <= 600; i++) {
      otherWriterAppends(i, "x".repeat(1000));
    }
    nanosPerEvent = 1_000_000;
    LoggingTestKit.warn("600 events were replayed. To save snapshots")
        .expect(
            kit.system(),
            () -> {
              given(A, "");
              return null;
            });
  }

  @Test
  @DisplayName("a replay that a deletion overtakes begins again")
  void deletionDuringReplay() {
    for (var i = 1; i <= 600; i++) {
      otherWriterAppends(i, "x".repeat(1000));
    }
    send(A, "");
    answerNext();
    store.execute(new DeleteEntity(A, 600));
    answerAll();
    assertThat(outcomes).containsExactly("[]");
  }
}
