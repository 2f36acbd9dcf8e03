package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.group.GroupTransport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;

/** Replaces the plain messages with which simulated clients and subscribers reach the peers. */
@NullMarked
@FunctionalInterface
interface ClientRoute {
  GroupTransport connect(Node process, ActorSystem<?> system);
}
