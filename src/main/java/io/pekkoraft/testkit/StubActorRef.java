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
 * Creates actor references that have no actor behind them. Each message is passed to a callback
 * immediately, on the sender's thread. The test kit uses these references to receive replies and
 * other messages without spawning an actor.
 */
final class StubActorRef {
  private StubActorRef() {}

  static <T> ActorRef<T> of(Node node, Consumer<T> listener) {
    return of(node.system(), listener);
  }

  // The cast is safe, because the reference is typed and so every message is a T.
  @SuppressWarnings("unchecked")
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
