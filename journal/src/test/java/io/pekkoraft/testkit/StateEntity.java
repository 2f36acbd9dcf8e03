package io.pekkoraft.testkit;

import io.pekkoraft.testkit.Activation.Command;
import io.pekkoraft.testkit.Activation.Delete;
import io.pekkoraft.testkit.Activation.Write;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.RecoveryCompleted;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.EffectBuilder;
import org.apache.pekko.persistence.typed.state.javadsl.SignalHandler;
import org.apache.pekko.persistence.typed.state.scaladsl.Effect;

/**
 * The actor of a {@link ModelEntity} that stores a durable state. It is a {@code
 * DurableStateBehavior} with a tag, and reports what it recovers and stores to its {@link
 * Activation}.
 */
final class StateEntity extends DurableStateBehavior<Command, Written> {
  private final Activation activation;
  private final ActorContext<Command> context;

  StateEntity(Activation activation, ActorContext<Command> context) {
    super(PersistenceId.ofUniqueId(activation.entity.localId));
    this.activation = activation;
    this.context = context;
  }

  @Override
  public Written emptyState() {
    return Written.NOTHING;
  }

  @Override
  public CommandHandler<Command, Written> commandHandler() {
    return (state, command) -> {
      var revision = lastSequenceNumber(context) + 1;
      if (command instanceof Write write) {
        return Effect()
            .persist(activation.next(state, revision, new Write(1, write.bytes())).get(0))
            .thenRun(activation::acknowledged)
            .thenRun(activation::handled);
      } else if (command instanceof Delete && !state.isEmpty()) {
        activation.entity.history.deletionBegins(revision); // Pekko does not wait for the result.
        return deletion().thenRun(activation::handled);
      }
      return Effect().none().thenRun(activation::handled);
    };
  }

  @SuppressWarnings("unchecked") // Only Pekko's Scala API has this effect.
  private static EffectBuilder<Written> deletion() {
    return (EffectBuilder<Written>) Effect.<Written>delete();
  }

  @Override
  public SignalHandler<Written> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(
            RecoveryCompleted.instance(),
            state ->
                activation.recovered(
                    state.isEmpty() ? Written.empty(lastSequenceNumber(context)) : state))
        .build();
  }

  @Override
  public String tag() {
    return ModelEntity.TAG;
  }

  @Override
  public String durableStateStorePluginId() {
    return activation.entity.plugin("state");
  }
}
