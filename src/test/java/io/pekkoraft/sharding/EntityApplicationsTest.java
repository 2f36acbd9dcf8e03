package io.pekkoraft.sharding;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.sharding.EntityNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.Load;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.SizeLimit;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.testkit.Evolution;
import java.nio.file.Path;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EffectBuilder;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Entities as applications write them: mutable, hard to serialize, and changed by releases. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EntityApplicationsTest {
  @AutoClose private EntityNode node;

  record Say(List<Object> events, ActorRef<String> replyTo) {}

  /** Persists the events of each command, and replies with the state as text. */
  static class Fold<State> extends RaftEntity<Say, Object, State> {
    private final Supplier<State> empty;
    private final EventHandler<State, Object> apply;

    Fold(Supplier<State> empty, EventHandler<State, Object> apply) {
      this.empty = empty;
      this.apply = apply;
    }

    @Override
    public State emptyState() {
      return empty.get();
    }

    @Override
    public CommandHandler<Say, Object, State> commandHandler() {
      return (state, say) -> effectOf(say.events()).thenReply(say.replyTo(), String::valueOf);
    }

    @Override
    public EventHandler<State, Object> eventHandler() {
      return apply;
    }

    private EffectBuilder<Object, State> effectOf(List<Object> events) {
      if (events.contains("delete")) {
        return Effect().delete();
      }
      return events.contains("stop") ? Effect().stop() : Effect().persist(events);
    }
  }

  /** Saves a snapshot after each event, and deletes older events. */
  static class Snapshotting<State> extends Fold<State> {
    Snapshotting(Supplier<State> empty, EventHandler<State, Object> apply) {
      super(empty, apply);
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return RetentionCriteria.snapshotEvery(1, 1).withDeleteEventsOnSnapshot();
    }
  }

  record Bids(SortedSet<Integer> highestFirst) implements CborSerializable {}

  record Names(Set<Object> inOrder) implements CborSerializable {}

  record Values(Map<String, Object> all) implements CborSerializable {
    @Override
    public String toString() {
      return all.values().stream().map(value -> value.getClass() + " " + value).toList().toString();
    }
  }

  record Meeting(ZonedDateTime at) implements CborSerializable {}

  static class Line {
    public int cents = 100;
  }

  static final class Discounted extends Line {
    public int off = 30;
  }

  record Bill(List<Line> lines) implements CborSerializable {
    @Override
    public String toString() {
      return lines.stream().map(Object::getClass).toList().toString();
    }
  }

  record Subscriber(ActorRef<String> ref) implements CborSerializable {}

  record Balance(int cents) implements CborSerializable {}

  record RenamedBalance(int amount) implements CborSerializable {}

  @BeforeAll
  void start(@TempDir Path directory) {
    node = new EntityNode(directory, "");
  }

  private static Entity<Say> type(String name, Supplier<Fold<?>> entity) {
    return Entity.of(EntityTypeKey.create(Say.class, name), context -> entity.get());
  }

  private static Fold<AtomicLong> mutableSum() {
    return new Fold<>(
        AtomicLong::new,
        (sum, event) -> {
          sum.addAndGet((Integer) event);
          return sum;
        });
  }

  private static CompletionStage<String> ask(EntityRef<Say> entity, Object... events) {
    return entity.ask(replyTo -> new Say(List.of(events), replyTo), TIMEOUT);
  }

  private String say(Entity<Say> type, Object... events) throws Exception {
    return await(ask(node.entity(type, "a"), events));
  }

  /** The state after the entity has stopped and was loaded again. */
  private String reloaded(Entity<Say> type) throws Exception {
    say(type, "stop");
    return say(type);
  }

  private <State> void requireUnchangedByLoading(String name, State state) throws Exception {
    var plain = type(name, () -> new Fold<State>(() -> null, (before, event) -> state));
    var snapshotting =
        type(
            name + "Snapshots",
            () -> new Snapshotting<State>(() -> null, (before, event) -> state));
    for (var type : List.of(plain, snapshotting)) {
      var acknowledged = say(type, 1, 2, 3);
      assertThat(reloaded(type)).isEqualTo(acknowledged);
      assertThat(node.events(type.typeKey().name() + "|a")).hasSize(3);
    }
  }

  @Test
  @DisplayName(
      "with a mutable state, each caller sees its own change, and a failed command changes nothing")
  void mutableState() throws Exception {
    var type = type("Mutable", EntityApplicationsTest::mutableSum);
    var entity = node.entity(type, "a");
    var replies = IntStream.range(0, 10).mapToObj(i -> ask(entity, 10)).toList();
    for (var i = 0; i < 10; i++) {
      assertThat(await(replies.get(i))).isEqualTo("" + 10 * (i + 1));
    }
    assertThatThrownBy(() -> say(type, -30, "no number"))
        .hasMessageContaining("Nothing was changed");
    assertThat(say(type, 1)).isEqualTo("101");
    node.restart();
    assertThat(say(type)).isEqualTo("101");
  }

  @Test
  @DisplayName(
      "a state that Jackson would change stays as acknowledged, even if the entity asks for"
          + " snapshots")
  void lossyStates() throws Exception {
    var bids = new TreeSet<Integer>(Comparator.reverseOrder());
    bids.addAll(List.of(10, 500, 70));
    requireUnchangedByLoading("Bids", new Bids(bids));
    requireUnchangedByLoading(
        "Names", new Names(new LinkedHashSet<>(List.of("zoe", "max", "ann", "bob"))));
    requireUnchangedByLoading("Values", new Values(Map.of("n", 5L)));
    requireUnchangedByLoading(
        "Meeting", new Meeting(ZonedDateTime.parse("2030-01-01T00:30+01:00[Europe/Berlin]")));
    requireUnchangedByLoading("Bill", new Bill(List.of(new Discounted())));
  }

  @Test
  @FullTier
  @DisplayName("a burst of 3000 told commands takes effect completely")
  void burst() throws Exception {
    var type = type("Burst", EntityApplicationsTest::mutableSum);
    var entity = node.entity(type, "a");
    for (var i = 0; i < 3000; i++) {
      entity.tell(new Say(List.of(1), node.system().ignoreRef()));
    }
    assertThat(say(type)).isEqualTo("3000");
  }

  @Test
  @DisplayName("events and snapshots may contain an ActorRef")
  void actorRefs() throws Exception {
    var subscriber = new Subscriber(TestProbe.<String>create(node.system()).getRef());
    for (var type :
        List.of(
            type("Topic", () -> new Fold<Object>(() -> null, (state, event) -> event)),
            type(
                "TopicSnapshots",
                () -> new Snapshotting<Object>(() -> null, (state, event) -> event)))) {
      say(type, subscriber);
      assertThat(reloaded(type)).isEqualTo(subscriber.toString());
    }
    assertThat(node.stored(new Load("TopicSnapshots|a")).snapshot()).isPresent();
  }

  @Test
  @DisplayName("events and snapshots may be larger than a Raft command, up to their limits")
  void largeData() throws Exception {
    var type = type("Large", () -> new Snapshotting<>(() -> "", (text, event) -> text + event));
    for (var i = 0; i < 10; i++) {
      say(type, "x".repeat(300_000));
    }
    assertThatThrownBy(() -> say(type, "x".repeat(SizeLimit.EVENTS.bytes() + 1)))
        .hasCauseInstanceOf(CommandRefused.class);
    assertThat(say(type).length()).isEqualTo(3_000_000);
    assertThat(node.events("Large|a")).extracting(EventRecord::sequenceNr).containsExactly(10L);
    assertThat(node.stored(new Load("Large|a", SnapshotCriteria.upTo(9))).snapshot()).isPresent();
    assertThat(node.stored(new Load("Large|a", SnapshotCriteria.upTo(8))).snapshot()).isEmpty();
  }

  @Test
  @DisplayName("an entity that deletes itself leaves no events and no snapshot")
  void deletion() throws Exception {
    var type = type("Finished", () -> new Snapshotting<>(() -> "", (text, event) -> text + event));
    say(type, "a", "b");
    assertThat(say(type, "delete")).isEmpty();
    assertThat(node.events("Finished|a")).isEmpty();
    assertThat(node.stored(new Load("Finished|a")).snapshot()).isEmpty();
    assertThat(say(type, "c")).isEqualTo("c");
  }

  @Test
  @DisplayName("a release may rename a field of a state without snapshots, and may be rolled back")
  void renamedField() throws Exception {
    var first =
        type(
            "Renamed",
            () ->
                new Fold<>(
                    () -> new Balance(0),
                    (state, event) -> new Balance(state.cents() + (Integer) event)));
    var second =
        type(
            "Renamed",
            () ->
                new Fold<>(
                    () -> new RenamedBalance(0),
                    (state, event) -> new RenamedBalance(state.amount() + (Integer) event)));
    say(first, 100);
    node.restart();
    assertThat(say(second, 1)).contains("amount=101");
    node.restart();
    assertThat(say(first)).contains("cents=101");
  }

  @Test
  @DisplayName(
      "an entity whose event class was removed is refused with advice, and keeps its events")
  void removedEventClass() throws Exception {
    var type = type("Removed", EntityApplicationsTest::mutableSum);
    node.entity(type, "a");
    var known = new PayloadCodec(node.system()).encode(new Balance(1));
    var removed = new Payload(known.serializerId(), "com.example.Removed", known.bytes());
    node.stored(
        new Append(
            "Removed|a",
            0,
            List.of(new EventRecord(1, 0, "old", removed, "", Optional.empty(), Set.of()))));
    assertThatThrownBy(() -> say(type, 1))
        .hasMessageContainingAll("Removed|a", "com.example.Removed", "No data is lost");
    assertThat(node.events("Removed|a")).hasSize(1);
  }

  @Test
  @DisplayName("Evolution checks entities with adapters and with mutable or null states")
  void evolution(@TempDir Path directory) {
    for (var variant : List.of(1, 2)) {
      var options = new Ledger.Options(variant);
      var recorded = directory.resolve("" + variant);
      var evolution = Evolution.of(new Ledger(options, () -> 1));
      evolution.record(recorded, 7);
      evolution.replay(recorded);
      assertThatThrownBy(() -> Evolution.of(new Ledger(options, () -> 2)).replay(recorded))
          .hasMessageContaining("leads to another state");
    }
  }

  @Test
  @DisplayName(
      "after a release has added retention, the first load saves a snapshot and deletes nothing")
  void addedRetention() throws Exception {
    say(type("Retained", () -> new Fold<>(() -> "", (text, event) -> text + event)), 1, 2, 3);
    node.restart();
    say(type("Retained", () -> new Snapshotting<>(() -> "", (text, event) -> text + event)));
    assertThat(node.stored(new Load("Retained|a")).snapshot()).isPresent();
    assertThat(node.events("Retained|a")).hasSize(3);
  }
}
