package io.pekkoraft.internal.common.pekko;

import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefProvider;
import org.apache.pekko.actor.ActorRefScope;
import org.apache.pekko.actor.InternalActorRef;
import org.apache.pekko.dispatch.sysmsg.SystemMessage;
import scala.collection.Iterator;

/**
 * An actor reference that behaves like another one, and equals it, except where a subclass differs.
 */
abstract class ForwardingRef extends InternalActorRef implements ActorRefScope {
  abstract InternalActorRef target();

  @Override
  public void $bang(Object message, ActorRef sender) {
    target().tell(message, sender);
  }

  @Override
  public void sendSystemMessage(SystemMessage message) {
    target().sendSystemMessage(message);
  }

  @Override
  public ActorRefProvider provider() {
    return target().provider();
  }

  @Override
  public InternalActorRef getParent() {
    return target().getParent();
  }

  @Override
  public InternalActorRef getChild(Iterator<String> names) {
    return names.hasNext() ? target().getChild(names) : this;
  }

  @Override
  public boolean isTerminated() {
    return target().isTerminated();
  }

  @Override
  public void stop() {
    target().stop();
  }

  // The reference of an ask has no actor that could start or fail.

  @Override
  public void start() {}

  @Override
  public void suspend() {}

  @Override
  public void resume(Throwable cause) {}

  @Override
  public void restart(Throwable cause) {}

  /** For Java serialization. */
  Object writeReplace() {
    return target();
  }
}
