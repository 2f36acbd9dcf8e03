package io.pekkoraft.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HandlerBuildersTest {
  sealed interface Cart {}

  record Open(int items) implements Cart {}

  record Paid(int items) implements Cart {}

  sealed interface Command {}

  record Add(int items) implements Command {}

  record Pay() implements Command {}

  record Reopen() implements Command {}

  private static final class CartEntity extends RaftEntity<Command, String, Cart> {
    @Override
    public Cart emptyState() {
      return new Open(0);
    }

    private ReplyEffect<String, Cart> persist(String event) {
      return Effect().persist(event).thenNoReply();
    }

    @Override
    public CommandHandlerWithReply<Command, String, Cart> commandHandler() {
      var builder = newCommandHandlerWithReplyBuilder();
      builder
          .forState(Open.class, open -> open.items() > 2)
          .onCommand(Add.class, () -> persist("full"));
      builder
          .forStateType(Open.class)
          .onCommand(Add.class, add -> persist("add " + add.items()))
          .onCommand(Pay.class, (open, pay) -> persist("pay " + open.items()));
      builder.forState(Paid.class::isInstance).onAnyCommand(command -> persist("paid"));
      return builder.build();
    }

    @Override
    public EventHandler<Cart, String> eventHandler() {
      var open =
          newEventHandlerBuilder()
              .forStateType(Open.class)
              .onEvent(String.class, (cart, event) -> new Paid(cart.items()));
      var paid = newEventHandlerBuilder().forStateType(Paid.class);
      return open.orElse(paid.onEvent(String.class, () -> new Open(0))).build();
    }
  }

  private final CartEntity cart = new CartEntity();

  private String eventOf(Cart state, Command command) {
    return cart.commandHandler().apply(state, command).events().get(0);
  }

  @Test
  @DisplayName("the first handler that matches the state and the command is used")
  void commands() {
    assertThat(eventOf(new Open(2), new Add(1))).isEqualTo("add 1");
    assertThat(eventOf(new Open(3), new Add(1))).isEqualTo("full");
    assertThat(eventOf(new Open(3), new Pay())).isEqualTo("pay 3");
    assertThat(eventOf(new Paid(3), new Pay())).isEqualTo("paid");
  }

  @Test
  @DisplayName(
      "orElse combines the event handlers of two state types, and the state selects the handler")
  void events() {
    assertThat(cart.eventHandler().apply(new Open(2), "any")).isEqualTo(new Paid(2));
    assertThat(cart.eventHandler().apply(new Paid(2), "any")).isEqualTo(new Open(0));
  }

  @Test
  @DisplayName("the error for a command without a handler names the classes of command and state")
  void noHandler() {
    assertThatThrownBy(() -> eventOf(new Open(1), new Reopen()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Reopen")
        .hasMessageContaining("Open");
  }
}
