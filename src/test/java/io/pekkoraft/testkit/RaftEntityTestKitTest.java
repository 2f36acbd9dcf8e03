package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RaftEntityTestKitTest {
  private final ActorTestKit actors = ActorTestKit.create();
  private RaftEntityTestKit<Do, Object, Items> kit;

  record Do(String what, ActorRef<Object> replyTo) implements CborSerializable {}

  record Items(List<Object> all) implements CborSerializable {}

  static class Cart extends RaftEntity<Do, Object, Items> {
    @Override
    public Items emptyState() {
      return new Items(new ArrayList<>());
    }

    @Override
    @SuppressWarnings("deprecation") // stash() must fail.
    public CommandHandler<Do, Object, Items> commandHandler() {
      return (items, command) ->
          switch (command.what()) {
            case "tell" -> {
              command.replyTo().tell("early");
              yield Effect().none();
            }
            case "mutate" -> {
              items.all().add("unrecorded");
              yield Effect().none();
            }
            case "lossy event" -> Effect().persist(new Items(List.of(5L)));
            case "lossy state" -> Effect().persist(5L);
            case "bad reply" -> Effect().reply(command.replyTo(), new Object());
            case "error" -> Effect().reply(command.replyTo(), StatusReply.error("No."));
            case "ack" -> Effect().reply(command.replyTo(), StatusReply.ack());
            case "stash" -> Effect().stash();
            case "unhandled" -> Effect().unhandled();
            default ->
                Effect()
                    .persist(command.what())
                    .thenReply(command.replyTo(), after -> after.all().size());
          };
    }

    @Override
    public EventHandler<Items, Object> eventHandler() {
      return (items, event) -> {
        items.all().add(event);
        return items;
      };
    }
  }

  @BeforeEach
  void create() {
    create(Cart::new);
  }

  private void create(Supplier<Cart> cart) {
    kit =
        RaftEntityTestKit.create(
            actors.system(),
            Entity.of(EntityTypeKey.create(Do.class, "Cart"), context -> cart.get()));
  }

  @AfterAll
  void shutdown() {
    actors.shutdownTestKit();
  }

  private CommandResultWithReply<Do, Object, Items, Object> run(String what) {
    return kit.runCommand(replyTo -> new Do(what, replyTo));
  }

  @Test
  @DisplayName(
      "a result has the events, the reply and the state; restart keeps the events, and clear"
          + " deletes them")
  void results() {
    kit.initialize("a", "b");
    var result = run("c");
    assertThat(result.events()).containsExactly("c");
    assertThat(result.replyOfType(Integer.class)).isEqualTo(3);
    assertThat(run("error").hasNoEvents()).isTrue();
    assertThat(run("ack").reply()).isEqualTo(StatusReply.ack());
    assertThat(kit.restart().state()).isEqualTo(result.state()).isNotSameAs(result.state());
    kit.clear();
    assertThat(kit.getState().all()).isEmpty();
  }

  @Test
  @DisplayName("mistakes that production would not report fail the test")
  void mistakes() {
    Map.of(
            "tell",
            "replied with tell",
            "mutate",
            "lead to a different state",
            "lossy event",
            "from Long to Integer",
            "lossy state",
            "from Long to Integer",
            "bad reply",
            "can't be serialized")
        .forEach(
            (command, message) -> {
              kit.clear();
              assertThatThrownBy(() -> run(command))
                  .isInstanceOf(AssertionError.class)
                  .hasMessageContaining(message);
            });
  }

  @Test
  @DisplayName("stash fails the command with advice, and the entity goes on")
  void stash() {
    assertThatThrownBy(() -> run("stash"))
        .isInstanceOf(CommandFailed.class)
        .hasMessageContaining("not an actor");
    assertThat(run("a").reply()).isEqualTo(1);
  }

  @Test
  @DisplayName("an unhandled command is published")
  void unhandled() {
    var unhandled = actors.createUnhandledMessageProbe();
    var result = run("unhandled");
    assertThat(result.hasNoReply()).isTrue();
    assertThat(unhandled.receiveMessage().message()).isEqualTo(result.command());
  }

  @Test
  @DisplayName("recovery() can ignore a snapshot that can't be read any more")
  void ignoresSnapshots() {
    var selection = new AtomicReference<>(SnapshotSelectionCriteria.latest());
    create(
        () ->
            new Cart() {
              @Override
              public boolean shouldSnapshot(Items state, Object event, long sequenceNr) {
                return true;
              }

              @Override
              public Recovery recovery() {
                return Recovery.withSnapshotSelectionCriteria(selection.get());
              }

              @Override
              public SnapshotAdapter<Items> snapshotAdapter() {
                return new SnapshotAdapter<>() {
                  @Override
                  public Object toJournal(Items state) {
                    return state;
                  }

                  @Override
                  public Items fromJournal(Object stored) {
                    throw new IllegalStateException("An old format.");
                  }
                };
              }
            });
    assertThatThrownBy(() -> run("a")).hasMessageContaining("An old format.");
    selection.set(SnapshotSelectionCriteria.none());
    assertThat(kit.restart().state().all()).containsExactly("a");
  }
}
