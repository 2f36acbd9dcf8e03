package io.pekkoraft.javadsl;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LeaderActorSupervisor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.Props;
import org.jspecify.annotations.Nullable;

/**
 * The registration of an application actor that runs on this node while a local peer is the leader
 * of a Raft group. {@link RaftGroup#spawnWhileLeader} creates the registration, and {@link #stop}
 * cancels it. This class is thread-safe.
 */
public final class LeaderActor {
  private static final NameRule NAME = new NameRule("The name of a leader's actor", 128);
  private static final ExtensionKey<Names> NAMES = new ExtensionKey<>(system -> new Names());

  private final CompletableFuture<Done> stopped = new CompletableFuture<>();
  private final CompletableFuture<ActorRef<LeaderActorSupervisor.Message>> supervisor =
      new CompletableFuture<>();
  private volatile boolean isStopping;

  /**
   * The latest registration for each name in one actor system. A name has the form {@code
   * group/name}.
   */
  private static final class Names implements Extension {
    private final ConcurrentMap<String, LeaderActor> taken = new ConcurrentHashMap<>();
    private final AtomicLong lastNumber = new AtomicLong();

    /** Registers {@code next}, and returns the previous registration if it is still stopping. */
    private synchronized @Nullable LeaderActor take(String key, LeaderActor next) {
      var previous = taken.get(key);
      if (previous != null && !previous.isStopping) {
        throw new IllegalStateException(
            "This actor system already has an actor registered with spawnWhileLeader under the name"
                + " "
                + key
                + ". Stop its LeaderActor first, or choose another name.");
      }
      taken.put(key, next);
      return previous;
    }
  }

  LeaderActor(
      GroupPeers peers,
      PeerSettings settings,
      String name,
      Function<Term, ? extends Behavior<?>> behavior) {
    NAME.require(name);
    var system = peers.system();
    var names = NAMES.apply(system);
    var key = peers.group() + "/" + name;
    var previous = names.take(key, this);
    Runnable whenStopped =
        () -> {
          names.taken.remove(key, this);
          stopped.completeAsync(Done::done, RaftDispatchers.clients(system));
        };
    var spec =
        new LeaderActorSupervisor.Spec(
            peers.group(), name, behavior, settings.limits().restartBackoff(), whenStopped);
    Runnable start =
        () ->
            supervisor.complete(
                system.systemActorOf(
                    LeaderActorSupervisor.create(spec),
                    "raft-leader-actor-" + names.lastNumber.incrementAndGet(),
                    Props.empty()));
    if (previous == null) {
      start.run();
    } else {
      // A restarted actor registers the name again and cannot wait, but instances must not overlap.
      previous.stopped.whenComplete((_, _) -> start.run()).exceptionally(_ -> notStarted());
    }
  }

  /** Called if the supervisor cannot be spawned, because the actor system is terminating. */
  private Done notStarted() {
    stopped.complete(Done.done());
    return Done.done();
  }

  /**
   * Cancels the registration. The actor is stopped if it is running, and is not started again. The
   * peer remains the leader, so no other node starts the actor in its place. This method may be
   * called more than once.
   *
   * <p>The name can be registered again at once. The new actor starts after this one has
   * terminated.
   *
   * @return a future that completes when the actor has terminated
   */
  public CompletionStage<Done> stop() {
    isStopping = true;
    if (!stopped.isDone()) {
      supervisor.thenAccept(actor -> actor.tell(LeaderActorSupervisor.Message.STOP));
    }
    return whenStopped();
  }

  CompletionStage<Done> whenStopped() {
    return stopped.copy();
  }
}
