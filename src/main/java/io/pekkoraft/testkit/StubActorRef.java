package io.pekkoraft.testkit;

import java.util.function.Consumer;
import org.apache.pekko.actor.ChildActorPath;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import scala.runtime.BoxedUnit;

/**
 * Creates an actor reference without an actor: each message is passed to a function at once, on the
 * sender's thread.
 */
final class StubActorRef {
  private StubActorRef() {}

  static <T> ActorRef<T> of(Node node, Consumer<T> listener) {
    return of(node.system(), listener);
  }

  @SuppressWarnings("unchecked") // The reference is typed, so every message is a T.
  static <T> ActorRef<T> of(ActorSystem<?> owner, Consumer<T> listener) {
    var system = (ExtendedActorSystem) Adapter.toClassic(owner);
    var provider = system.provider();
    return Adapter.toTyped(
        new FunctionRef(
            new ChildActorPath(provider.rootPath(), "client", 0),
            provider,
            system,
            (sender, message) -> {
              listener.accept((T) message);
              return BoxedUnit.UNIT;
            }));
  }
}
