package stacks.check;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/** An entity with tagged events and a snapshot. */
public final class Counter extends EventSourcedBehavior<Counter.Raise, Counter.Raised, Integer> {
  /** The serialization of an event with this value waits for {@link #RESUMED}. */
  static final int STALLING = 1000;

  static final CompletableFuture<Void> STALLED = new CompletableFuture<>();
  static final CompletableFuture<Void> RESUMED = new CompletableFuture<>();

  public interface Message {}

  /** Raises the count to at least {@code to}, so it may be repeated. The reply is the count. */
  public record Raise(int to, ActorRef<Integer> replyTo) implements Message {}

  public record Raised(int from, int to) implements Message {
    @Override
    public int to() {
      if (to == STALLING) {
        STALLED.complete(null);
        RESUMED.join();
      }
      return to;
    }
  }

  Counter(String type, String id) {
    super(PersistenceId.of(type, id));
  }

  @Override
  public Integer emptyState() {
    return 0;
  }

  @Override
  public CommandHandler<Raise, Raised, Integer> commandHandler() {
    return (count, raise) ->
        count >= raise.to()
            ? Effect().reply(raise.replyTo(), count)
            : Effect()
                .persist(new Raised(count, raise.to()))
                .thenReply(raise.replyTo(), next -> next);
  }

  @Override
  public EventHandler<Integer, Raised> eventHandler() {
    return (count, raised) -> raised.to;
  }

  @Override
  public Set<String> tagsFor(Raised event) {
    return Set.of(persistenceId().entityTypeHint());
  }

  @Override
  public boolean shouldSnapshot(Integer count, Raised event, long sequenceNr) {
    return sequenceNr == 1;
  }
}
