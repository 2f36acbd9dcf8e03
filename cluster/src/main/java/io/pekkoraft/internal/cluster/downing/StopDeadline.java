package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.core.common.pekko.ExclusiveActors;
import io.pekkoraft.internal.core.common.pekko.PortableActors;
import io.pekkoraft.internal.core.common.pekko.PortableReceive;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts the process of a downed node if a singleton or entity outlives the stop margin. The other
 * nodes cannot see such an actor, for example one that is blocked in a handler, and start its
 * successor. A JVM cannot stop a single thread, so only the end of the process keeps the two apart.
 */
@NullMarked
public final class StopDeadline extends AbstractActor {
  private static final Logger LOG = LoggerFactory.getLogger(DowningExtension.class);

  /** The exit code that the documentation assigns to a downed node. */
  private static final int EXIT_CODE = 6;

  private static final HaltPolicy POLICY = new HaltPolicy();

  private final Cluster cluster = Cluster.get(getContext().getSystem());
  private final Duration margin;
  private final Consumer<String> onMissed;

  private StopDeadline(Duration margin, Consumer<String> onMissed) {
    this.margin = margin;
    this.onMissed = onMissed;
  }

  /** Starts watching the node. Call this method once for each actor system. */
  static void enforce(ActorSystem system) {
    POLICY.addNode(system.getWhenTerminated());
    var margin = DowningSettings.of(system.settings().config()).stopMargin();
    watch(system, margin, actor -> halt(system, margin, actor));
  }

  /** Passes the path of an actor that misses the deadline to {@code onMissed}. */
  static void watch(ActorSystem system, Duration margin, Consumer<String> onMissed) {
    var props = PortableActors.props(StopDeadline.class, () -> new StopDeadline(margin, onMissed));
    ((ExtendedActorSystem) system)
        .systemActorOf(props.withDispatcher(RaftDispatchers.TIMERS_ID), "raft-stop-deadline");
  }

  @Override
  public void preStart() {
    cluster.subscribe(
        getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberDowned.class);
  }

  @Override
  public Receive createReceive() {
    return PortableReceive.builder().match(ClusterEvent.MemberDowned.class, this::onDowned).build();
  }

  private void onDowned(ClusterEvent.MemberDowned event) {
    if (event.member().uniqueAddress().equals(cluster.selfUniqueAddress())) {
      var system = getContext().getSystem();
      // The system's dispatchers may be blocked, and its scheduler stops with the system.
      CompletableFuture.delayedExecutor(
              margin.toNanos(),
              TimeUnit.NANOSECONDS,
              Thread.ofPlatform().name("pekko-raft-stop-deadline").daemon()::start)
          .execute(() ->
              ExclusiveActors.anyRunning(system)
                  .ifPresent(actor -> onMissed.accept(actor.toStringWithoutAddress())));
    }
  }

  private static void halt(ActorSystem system, Duration margin, String actor) {
    var mayHalt = POLICY.mayHalt(system.settings().config());
    var message =
        "The actor "
            + actor
            + " is still running "
            + SettingsReader.text(margin)
            + " after this node was downed, and other nodes are about to start it again. "
            + (mayHalt ? "The process therefore halts. " : "")
            + "If the actor needs more time to stop, raise pekko-raft.downing.stop-margin on all"
            + " nodes.";
    LOG.error(message);
    if (mayHalt) {
      // An asynchronous appender would lose the message.
      System.err.println(message);
      Runtime.getRuntime().halt(EXIT_CODE);
    }
  }
}
