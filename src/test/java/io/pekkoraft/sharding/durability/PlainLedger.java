package io.pekkoraft.sharding.durability;

import io.pekkoraft.sharding.durability.Ledger.Command;
import io.pekkoraft.sharding.durability.Ledger.State;
import io.pekkoraft.sharding.durability.Ledger.Written;
import java.util.List;
import java.util.Set;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/** A {@link Ledger} as an ordinary persistent actor. */
final class PlainLedger extends EventSourcedBehavior<Command, Written, State> {
  static final List<String> TAGS = List.of("ledgers-0", "ledgers-1", "ledgers-2");

  private final Ledger rules = new Ledger();
  private final String tag;

  PlainLedger(String id) {
    super(PersistenceId.of("Ledger", id));
    tag = TAGS.get(Integer.parseInt(id) % TAGS.size());
  }

  @Override
  public State emptyState() {
    return rules.emptyState();
  }

  @Override
  public CommandHandler<Command, Written, State> commandHandler() {
    return rules.commandHandler()::apply;
  }

  @Override
  public EventHandler<State, Written> eventHandler() {
    return rules.eventHandler();
  }

  @Override
  public Set<String> tagsFor(Written event) {
    return Set.of(tag);
  }
}
