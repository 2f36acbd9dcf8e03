package io.pekkoraft.internal.core.common.pekko;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.Props$;
import org.apache.pekko.persistence.AbstractPersistentActor;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.ClassTag;
import scala.runtime.BoxedUnit;

/**
 * Replaces methods of Pekko's Java API for classic actors that take different function types in
 * Pekko 1 and Pekko 2, so that a compiled call links with only one version. The Scala methods that
 * this class calls are the same in both.
 */
public final class PortableActors {
  private PortableActors() {}

  /** Replaces {@code Props.create(Class, Creator)}. */
  public static <A extends Actor> Props props(Class<A> type, Supplier<A> creator) {
    return Props$.MODULE$.<A>apply(creator::get, ClassTag.apply(type));
  }

  /** Replaces {@code AbstractPersistentActor.persistAll}. */
  public static <E> void persistAll(
      AbstractPersistentActor actor, List<E> events, Consumer<E> handler) {
    actor.internalPersistAll(
        CollectionConverters.asScala(events).toVector(),
        event -> {
          handler.accept(event);
          return BoxedUnit.UNIT;
        });
  }
}
