package io.pekkoraft.testkit;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;

/**
 * Runs one projection instance under Pekko's {@code ProjectionBehavior} in a simulation. This class
 * replaces {@code ShardedDaemonProcess}: it starts the instance again on a random running host when
 * the instance's process has exited or its cluster member is down. In the second case, the previous
 * instance may still be running.
 */
final class ProjectionDaemon {
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofMillis(500);

  private final Hosts hosts;
  private final Function<Host, Projection<?>> projection;
  private Host host;
  private Node process;
  private PekkoClusterModel member;
  private CompletableFuture<ActorRef<ProjectionBehavior.Command>> actor;
  private boolean isStopped;

  ProjectionDaemon(Hosts hosts, Host first, Function<Host, Projection<?>> projection) {
    this.hosts = hosts;
    this.projection = projection;
    startOn(first);
    keepAlive();
  }

  private void startOn(Host next) {
    var name = "projection-" + hosts.random().nextLong();
    var system = next.process().system();
    host = next;
    process = next.process();
    member = next.cluster();
    actor =
        CompletableFuture.supplyAsync(
            () ->
                system.systemActorOf(
                    ProjectionBehavior.create(projection.apply(next)), name, Props.empty()),
            process::execute);
    actor.exceptionally(failure -> {
      hosts.world().fail(failure);
      return null;
    });
  }

  private void keepAlive() {
    if (isStopped) {
      return;
    }
    if ((!process.isAlive() || member.isDown()) && !hosts.running().isEmpty()) {
      startOn(hosts.anyOf(hosts.running()));
    }
    hosts.later(KEEP_ALIVE_INTERVAL, this::keepAlive);
  }

  /** Does not wait until the former instance has stopped. */
  void moveTo(Host next) {
    stopActor();
    startOn(next);
  }

  /** Stops the instance for good, and does not wait either. */
  void stop() {
    isStopped = true;
    stopActor();
  }

  private void stopActor() {
    actor.thenAcceptAsync(
        former -> former.tell(ProjectionBehavior.stopMessage()), process::execute);
  }

  Host host() {
    return host;
  }
}
