package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.jspecify.annotations.NullMarked;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Finds the application's actors that must run on only one node: cluster singletons and sharded
 * entities. The search reads the actor tree instead of sending messages, because the actors that
 * matter are those that no longer respond. Classes are compared by name, because Pekko's modules
 * for singletons and sharding are optional.
 */
@NullMarked
public final class ExclusiveActors {
  private static final String SHARDING_PACKAGE = "org.apache.pekko.cluster.sharding.";
  private static final String SHARD = SHARDING_PACKAGE + "Shard";
  private static final String SHARDING = SHARDING_PACKAGE + "ClusterShardingGuardian";
  private static final String SINGLETON_MANAGER =
      "org.apache.pekko.cluster.singleton.ClusterSingletonManager";

  private ExclusiveActors() {}

  /** Returns a singleton or entity of the system that has not stopped, if there is any. */
  public static Optional<ActorPath> anyRunning(ActorSystem system) {
    var extended = (ExtendedActorSystem) system;
    return running(Stream.of(extended.guardian(), extended.systemGuardian()))
        .flatMap(ExclusiveActors::below)
        .map(ActorRef::path)
        .findFirst();
  }

  /** Returns true if the actor is a singleton, an entity, or a descendant of one, on this node. */
  public static boolean includes(ActorRef actor) {
    return running(Stream.of(actor))
        .flatMap(it -> running(Stream.of(it.getParent())))
        .filter(parent -> !parent.equals(actor)) // The root guardian is its own parent.
        .anyMatch(parent ->
            classOf(parent).equals(SHARD)
                || classOf(parent).equals(SINGLETON_MANAGER)
                || includes(parent));
  }

  private static Stream<ActorRefWithCell> below(ActorRefWithCell parent) {
    var children = running(CollectionConverters.asJavaCollection(parent.children()).stream());
    return switch (classOf(parent)) {
      // A shard's other children, which stop or remember its entities, are Pekko's own classes.
      case SHARD -> children.filter(child -> !classOf(child).startsWith(SHARDING_PACKAGE));
      // The manager's other child is an instance of one of its nested classes.
      case SINGLETON_MANAGER ->
          children.filter(child -> !classOf(child).startsWith(SINGLETON_MANAGER));
      // Shard coordinators are singletons too, but run no code of the application's entities.
      case SHARDING ->
          children
              .filter(child -> !classOf(child).equals(SINGLETON_MANAGER))
              .flatMap(ExclusiveActors::below);
      default -> children.flatMap(ExclusiveActors::below);
    };
  }

  private static Stream<ActorRefWithCell> running(Stream<? extends ActorRef> actors) {
    return actors
        .filter(ActorRefWithCell.class::isInstance)
        .map(ActorRefWithCell.class::cast)
        .filter(actor -> !actor.underlying().isTerminated());
  }

  private static String classOf(ActorRefWithCell actor) {
    return actor.underlying().props().actorClass().getName();
  }
}
