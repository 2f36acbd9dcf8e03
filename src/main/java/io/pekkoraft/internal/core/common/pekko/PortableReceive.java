package io.pekkoraft.internal.core.common.pekko;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActor.Receive;
import scala.Function1;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Replaces Pekko's {@code ReceiveBuilder}, whose methods take different function types in Pekko 1
 * and Pekko 2. The first matching case handles a message.
 */
public final class PortableReceive {
  private record Case<M>(Class<M> type, Consumer<M> handler) {
    void handle(Object message) {
      handler.accept(type.cast(message));
    }
  }

  private final List<Case<?>> cases = new ArrayList<>();

  private PortableReceive() {}

  public static PortableReceive builder() {
    return new PortableReceive();
  }

  public <M> PortableReceive match(Class<M> type, Consumer<M> handler) {
    cases.add(new Case<>(type, handler));
    return this;
  }

  public Receive build() {
    return new Receive(
        new AbstractPartialFunction<Object, BoxedUnit>() {
          @Override
          public boolean isDefinedAt(Object message) {
            return cases.stream().anyMatch(it -> it.type().isInstance(message));
          }

          @Override
          @SuppressWarnings("unchecked") // B is a supertype of Unit, which Java cannot express.
          public <A, B> B applyOrElse(A message, Function1<A, B> otherwise) {
            for (var candidate : cases) {
              if (candidate.type().isInstance(message)) {
                candidate.handle(message);
                return (B) BoxedUnit.UNIT;
              }
            }
            return otherwise.apply(message);
          }
        });
  }
}
