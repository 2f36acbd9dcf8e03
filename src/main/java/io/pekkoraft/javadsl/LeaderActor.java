package io.pekkoraft.javadsl;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.LeaderActorSupervisor;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.Props;

/**
 * The registration of an actor that runs while a peer of this node leads: see {@link
 * RaftGroup#spawnWhileLeader}. Thread-safe.
 */
public final class LeaderActor {
  private static final NameRule NAME = new NameRule("The name of a leader's actor", 128);
  private static final ExtensionKey<Names> NAMES = new ExtensionKey<>(system -> new Names());

  private final CompletableFuture<Done> stopped = new CompletableFuture<>();
  private final ActorRef<LeaderActorSupervisor.Message> supervisor;

  /** The registrations of one actor system, each as {@code group/name}. */
  private static final class Names implements Extension {
    private final Set<String> taken = ConcurrentHashMap.newKeySet();
    private final AtomicLong lastNumber = new AtomicLong();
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
    if (!names.taken.add(key)) {
      throw new IllegalStateException(
          "This actor system already has the leader's actor "
              + key
              + ". Stop that one first, or choose another name.");
    }
    Runnable whenStopped =
        () -> {
          names.taken.remove(key);
          stopped.completeAsync(Done::done, RaftDispatchers.clients(system));
        };
    this.supervisor =
        system.systemActorOf(
            LeaderActorSupervisor.create(
                new LeaderActorSupervisor.Spec(
                    peers.group(),
                    name,
                    behavior,
                    settings.limits().restartBackoff(),
                    whenStopped)),
            "raft-leader-actor-" + names.lastNumber.incrementAndGet(),
            Props.empty());
  }

  /**
   * Stops the actor if it runs, and does not start it again. The peer goes on leading, so no other
   * node starts the actor instead. May be called several times.
   *
   * @return completes when the actor has terminated; its name is then free again
   */
  public CompletionStage<Done> stop() {
    if (!stopped.isDone()) {
      supervisor.tell(LeaderActorSupervisor.Message.STOP);
    }
    return whenStopped();
  }

  CompletionStage<Done> whenStopped() {
    return stopped.copy();
  }
}
