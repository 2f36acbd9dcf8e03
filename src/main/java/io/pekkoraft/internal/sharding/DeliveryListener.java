package io.pekkoraft.internal.sharding;

import org.apache.pekko.actor.Status;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Receives the outcome of a command to an entity: handled or failed. The entity's reply goes
 * directly to the command's {@code replyTo}, not through this listener.
 */
public interface DeliveryListener {
  ;

  /** The command has failed, and the entity sends no reply. */
  void failed(Throwable reason);

  /** The command was handled; its reply, if it has one, has been sent. */
  default void handled() {}

  /** A listener that sends a failure to {@code replyTo}, so that the sender's {@code ask} fails. */
  static DeliveryListener of(ActorRef<Object> replyTo) {
    return reason -> replyTo.tell(new Status.Failure(reason));
  }
}
