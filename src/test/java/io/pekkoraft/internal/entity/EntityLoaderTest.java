package io.pekkoraft.internal.entity;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.Loaded;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Each command gets a new processor, and so loads its entity. */
class EntityLoaderTest implements EventGroup {
  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT = ActorTestKit.create();

  private final InMemoryEventGroup store = new InMemoryEventGroup(1 << 20, () -> 1);
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private EntityEnvironment environment =
      new EntityEnvironment(KIT.system(), this, tasks::add, () -> 0);
  private final List<String> states = new ArrayList<>();
  private final List<Throwable> failures = new ArrayList<>();
  private int snapshotsRead;

  private final class Text extends RaftEntity<String, String, String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String, String, String> commandHandler() {
      return (state, text) -> Effect().persist(text).thenRun((String after) -> states.add(after));
    }

    @Override
    public EventHandler<String, String> eventHandler() {
      return String::concat;
    }
  }

  private record FirstAttempt(String command, List<Throwable> failures)
      implements EntityProcessor.Attempt {
    @Override
    public long number() {
      return 1;
    }

    @Override
    public long lastArrived() {
      return 1;
    }

    @Override
    public Optional<Object> start() {
      return Optional.of(command);
    }

    @Override
    public void finished(Throwable failure) {
      Optional.ofNullable(failure).ifPresent(failures::add);
    }
  }

  @Override
  public <R> void submit(EventRequest<R> request, BiConsumer<R, Throwable> callback) {
    store.submit(
        request,
        (result, failure) -> {
          snapshotsRead += result instanceof Loaded loaded && loaded.snapshot().isPresent() ? 1 : 0;
          callback.accept(result, failure);
        });
  }

  private void send(String id, String command) {
    var type = Entity.of(EntityTypeKey.create(String.class, "Text"), context -> new Text());
    new EntityProcessor(type, id, environment).process(new FirstAttempt(command, failures));
  }

  private void run(String id, String command) {
    send(id, command);
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private void saveSnapshot(String id, long sequenceNr, String state) {
    store.execute(
        new SaveSnapshot(id, new SnapshotRecord(sequenceNr, 0, environment.codec().encode(state))));
  }

  @Test
  @DisplayName("a snapshot above the last event, as after a rejected event, hides no later event")
  void snapshotAboveEvents() {
    run("Text|1", "a");
    saveSnapshot("Text|1", 2, "a");

    run("Text|1", "b");
    run("Text|1", "c");

    assertThat(states).containsExactly("a", "ab", "abc");
  }

  @Test
  @DisplayName("an entity is not loaded without deleted events, unless its snapshot includes them")
  void deletedEvents() {
    run("Text|1", "a");
    run("Text|1", "b");
    store.execute(new DeleteEvents("Text|1", 1));

    run("Text|1", "refused");
    saveSnapshot("Text|1", 1, "a");
    run("Text|1", "c");

    assertThat(states).containsExactly("a", "ab", "abc");
    assertThat(failures).singleElement().asString().contains("up to 1 are deleted", "recovery()");
  }

  @Test
  @DisplayName("large snapshots do not pile up in memory, and an unreadable one holds up no other")
  void largeSnapshots() {
    store.execute(new SaveSnapshot("Text|bad", TestEvents.snapshot(0, 300_000)));
    send("Text|bad", "a");
    for (var i = 0; i < 20; i++) {
      saveSnapshot("Text|" + i, 0, "x".repeat(300_000));
      send("Text|" + i, "a");
    }

    while (!tasks.isEmpty()) {
      tasks.remove().run();
      assertThat(snapshotsRead - states.size() - failures.size()).isLessThanOrEqualTo(2);
    }

    assertThat(states.size()).isEqualTo(20);
    assertThat(failures).hasSize(1);
  }

  @Test
  @DisplayName(
      "snapshot-is-optional replaces an unreadable snapshot by its events, if all are there")
  void optionalSnapshot() {
    run("Text|1", "a");
    store.execute(new SaveSnapshot("Text|1", TestEvents.snapshot(1, 300_000)));
    run("Text|1", "refused by default");
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                "pekko-raft.persistence.snapshot-store.snapshot-is-optional = on"));
    try {
      environment = new EntityEnvironment(kit.system(), this, tasks::add, () -> 0);
      run("Text|1", "b");
      store.execute(new DeleteEvents("Text|1", 1));
      run("Text|1", "refused without event 1");
    } finally {
      kit.shutdownTestKit();
    }

    assertThat(states).containsExactly("a", "ab");
    assertThat(failures).hasSize(2);
  }

  @Test
  @DisplayName("an entity whose event is missing refuses its commands")
  void missingEvent() {
    run("Text|1", "a");
    run("Text|1", "b");
    var loss = Mutations.builder();
    store.scan(new byte[] {'e'}, new byte[] {'f'}, (key, value) -> loss.delete(key) == null);
    store.write(loss.build());

    run("Text|1", "c");

    assertThat(states).containsExactly("a", "ab");
    assertThat(failures).singleElement().asString().contains("Event 1 of Text|1 was stored");
  }
}
