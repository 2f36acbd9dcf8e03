package io.pekkoraft.internal.core.common.pekko;

import org.apache.pekko.actor.ActorRefProvider;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.internal.InternalRecipientRef;

/** A recipient that is not an actor, but works with Pekko's ask pattern. */
public interface AskableRef<M> extends InternalRecipientRef<M> {
  /** The actor, or the actor system, with which this recipient ends. */
  ActorRef<?> actor();

  @Override
  default ActorRefProvider provider() {
    return ((InternalRecipientRef<?>) actor()).provider();
  }

  @Override
  default boolean isTerminated() {
    return hasStopped(actor());
  }

  /** Whether an actor is known to have stopped. False does not prove that it is running. */
  static boolean hasStopped(ActorRef<?> actor) {
    return actor instanceof InternalRecipientRef<?> ref && ref.isTerminated();
  }
}
