package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;

/**
 * A state machine for tests that issues, publishes and counts tickets. Each ticket contains the
 * term and the log index of its command, so it can serve as a fencing token.
 */
public class Tickets extends StateMachine<Long> {
  public record Ticket(long count, long term, long index, long restoredAt)
      implements CborSerializable {
    /** Checks that this ticket is from a group that has replaced the group of the other one. */
    public void assertSupersedes(Ticket former) {
      assertThat(term).isGreaterThan(former.term);
      assertThat(restoredAt).isGreaterThan(former.index).isLessThan(index);
    }
  }

  public record Draw() implements Command<Ticket>, CborSerializable {}

  /** Starts a timer that draws a ticket. */
  public record DrawLater(long millis) implements Command<Long>, CborSerializable {}

  public record Count() implements Query<Long>, CborSerializable {}

  @Override
  public Long emptyState() {
    return 0L;
  }

  @Override
  public CommandHandler<Long> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Draw.class,
            (context, count, draw) -> {
              var ticket =
                  new Ticket(
                      count + 1,
                      context.term().value(),
                      context.index().value(),
                      context.restoredAt().value());
              return Effect().persist(count + 1).thenPublish(ticket).thenReply(ticket);
            })
        .onCommand(
            DrawLater.class,
            (count, later) ->
                Effect()
                    .none()
                    .thenStartTimer("draw", Duration.ofMillis(later.millis()), new Draw())
                    .thenReply(count))
        .build();
  }

  @Override
  public QueryHandler<Long> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Count.class, (count, query) -> count).build();
  }
}
