package io.pekkoraft.internal.core.common.pekko;

import org.apache.pekko.actor.ActorRefProvider;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.internal.InternalRecipientRef;

/**
 * A message recipient that is not an actor, but can be used with Pekko's ask pattern. The ask
 * pattern requires Pekko's internal interface {@code InternalRecipientRef}, which this interface
 * extends.
 */
public interface AskableRef<M> extends InternalRecipientRef<M> {
  /** Returns the actor, or the actor system, to which this recipient belongs. */
  ActorRef<?> actor();

  @Override
  default ActorRefProvider provider() {
    return ((InternalRecipientRef<?>) actor()).provider();
  }

  @Override
  default boolean isTerminated() {
    return hasStopped(actor());
  }

  /**
   * Returns true if an actor is known to have stopped. A result of false does not prove that the
   * actor is running.
   */
  static boolean hasStopped(ActorRef<?> actor) {
    return actor instanceof InternalRecipientRef<?> ref && ref.isTerminated();
  }
}
