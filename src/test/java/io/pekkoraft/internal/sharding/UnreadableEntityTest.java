package io.pekkoraft.internal.sharding;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Diagnostic;
import io.pekkoraft.Effect;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.sharding.CommandHandlerWithReply;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.EventHandler;
import io.pekkoraft.sharding.RaftEntity;
import io.pekkoraft.sharding.SerializedEntity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnreadableEntityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /**
   * Simulates the deployed version of the application. The old version's event handler throws for
   * an {@link Added} event with the name "new".
   */
  private static volatile boolean isNewVersion = true;

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.sharding { groups = 1, max-active-entities = 1 }")
              .withFallback(ConfigFactory.load("in-memory.conf")));
  private final RaftSharding sharding = RaftSharding.get(kit.system());

  interface Command extends CborSerializable {}

  record Add(String name, ActorRef<Integer> replyTo) implements Command {}

  record AddUnreadable(ActorRef<Integer> replyTo) implements Command {}

  record Count(ActorRef<Integer> replyTo) implements Command {}

  interface Event extends CborSerializable {}

  record Added(String name) implements Event {}

  record AddedUnreadable() implements Event {}

  /**
   * Jackson can serialize a list of items but can't deserialize it, because this interface has no
   * type information.
   */
  interface Item {}

  record Book(String name) implements Item {}

  record Cart(List<String> names, List<Item> items) implements CborSerializable {
    int count() {
      return names.size() + items.size();
    }
  }

  private static final class CartEntity extends RaftEntity<Command, Event, Cart> {
    @Override
    public Cart emptyState() {
      return new Cart(List.of(), List.of());
    }

    @Override
    public CommandHandlerWithReply<Command, Event, Cart> commandHandler() {
      return newCommandHandlerWithReplyBuilder()
          .forAnyState()
          .onCommand(
              Add.class,
              (cart, add) ->
                  Effect().persist(new Added(add.name())).thenReply(add.replyTo(), Cart::count))
          .onCommand(
              AddUnreadable.class,
              (cart, add) ->
                  Effect().persist(new AddedUnreadable()).thenReply(add.replyTo(), Cart::count))
          .onCommand(Count.class, (cart, count) -> Effect().reply(count.replyTo(), cart.count()))
          .build();
    }

    @Override
    public EventHandler<Cart, Event> eventHandler() {
      return newEventHandlerBuilder()
          .forAnyState()
          .onEvent(
              Added.class,
              (cart, added) -> {
                if (added.name().equals("new") && !isNewVersion) {
                  throw new IllegalArgumentException("The old version can't handle this event.");
                }
                var names = new ArrayList<>(cart.names());
                names.add(added.name());
                return new Cart(names, cart.items());
              })
          .onEvent(
              AddedUnreadable.class,
              (cart, added) -> new Cart(cart.names(), List.of(new Book("Emma"))))
          .build();
    }
  }

  @AfterAll
  void shutdown() {
    isNewVersion = true;
    kit.shutdownTestKit();
  }

  /**
   * Starts one group that keeps only one entity in memory, so that any other entity has to be
   * loaded.
   */
  private EntityTypeKey<Command> startEntityType(String name) throws Exception {
    var key = EntityTypeKey.create(Command.class, name);
    await(sharding.init(Entity.of(key, context -> new CartEntity())));
    return key;
  }

  private int ask(
      EntityTypeKey<Command> key, String id, Function<ActorRef<Integer>, Command> command)
      throws Exception {
    return await(sharding.entityRefFor(key, id).ask(command, TIMEOUT));
  }

  private int add(EntityTypeKey<Command> key, String id, String name) throws Exception {
    return ask(key, id, replyTo -> new Add(name, replyTo));
  }

  @Test
  @DisplayName("a command whose new state can't be read back is refused and changes nothing")
  void refusesAnUnreadableState() throws Exception {
    var key = startEntityType("Refuses");
    assertThat(add(key, "x", "Persuasion")).isEqualTo(1);
    assertThat(add(key, "x", "Sanditon")).isEqualTo(2);
    assertThatThrownBy(() -> ask(key, "x", AddUnreadable::new))
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining("Nothing was changed");
    assertThat(add(key, "other", "Sanditon")).isEqualTo(1);
    assertThat(ask(key, "x", Count::new)).isEqualTo(2);
    assertThat(add(key, "x", "Lady Susan")).isEqualTo(3);
  }

  private void awaitSetAside(EntityTypeKey<Command> key, List<String> ids) throws Exception {
    awaitValue(() -> await(sharding.setAside(key)).keySet(), new TreeSet<>(ids)::equals);
  }

  /**
   * Starts an entity type, stores an event for entity x with the new version of the application,
   * and then switches to the old version, which can't load x. The entity "other" has one name.
   */
  private EntityTypeKey<Command> startWithUnreadableEntity(String name) throws Exception {
    isNewVersion = true;
    var key = startEntityType(name);
    // The first command makes the state large, so the second one is stored as an event.
    assertThat(add(key, "x", "x".repeat(2 * EntityWriter.BYTES_PER_COMMAND))).isEqualTo(1);
    assertThat(add(key, "x", "new")).isEqualTo(2);
    assertThat(add(key, "other", "Sanditon")).isEqualTo(1);
    isNewVersion = false;
    return key;
  }

  @Test
  @DisplayName("an entity that can't be loaded is set aside until the new version is deployed")
  void setsAsideUntilNewVersionIsDeployed() throws Exception {
    var key = startWithUnreadableEntity("Aside");

    assertThatThrownBy(() -> ask(key, "x", Count::new))
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining("Entity Aside|x can't be loaded")
        .hasMessageContaining("The old version can't handle this event.");
    awaitSetAside(key, List.of("x"));
    assertThat(add(key, "other", "Lady Susan")).as("another entity is not affected").isEqualTo(2);
    assertThat(await(sharding.groups().get(0).admin().explain()).values())
        .hasSize(3)
        .allSatisfy(
            peer ->
                assertThat(peer.diagnostics())
                    .hasAtLeastOneElementOfType(Diagnostic.PartUnavailable.class));

    isNewVersion = true;
    assertThat(ask(key, "x", Count::new)).as("with the new version").isEqualTo(2);
    awaitSetAside(key, List.of());

    // The entity is refused again after a rollback to the old version.
    assertThat(add(key, "other", "Emma")).isEqualTo(3);
    isNewVersion = false;
    assertThatThrownBy(() -> ask(key, "x", Count::new)).hasCauseInstanceOf(CommandRefused.class);
  }

  @Test
  @DisplayName("an operator can repair an entity that is set aside, and then delete it")
  void operatorRepairsAndDeletes() throws Exception {
    var key = startWithUnreadableEntity("Repaired");
    assertThatThrownBy(() -> ask(key, "x", Count::new)).hasCauseInstanceOf(CommandRefused.class);
    awaitSetAside(key, List.of("x"));

    // The operator removes the event that the old version can't handle.
    var exported = await(sharding.serializedEntity(key, "x"));
    assertThatThrownBy(() -> sharding.replaceEntity(key, exported))
        .hasMessageContaining("the replacement can't be loaded");
    var withoutLastEvent = exported.events().subList(0, exported.events().size() - 1);
    await(
        sharding.replaceEntity(
            key,
            new SerializedEntity("x", exported.version(), exported.state(), withoutLastEvent, "")));
    assertThat(ask(key, "x", Count::new)).as("without the last event").isEqualTo(1);
    awaitSetAside(key, List.of());

    // A deletion has to be based on the version after the repair.
    assertThatThrownBy(() -> await(sharding.deleteEntity(key, exported)))
        .hasMessageContaining("has changed since");
    await(sharding.deleteEntity(key, await(sharding.serializedEntity(key, "x"))));
    assertThat(add(key, "other", "Emma")).isEqualTo(2);
    assertThat(ask(key, "x", Count::new)).as("deleted").isZero();
  }
}
