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
 * The registration of an application actor that runs on this node while a local peer is the leader
 * of a Raft group. {@link RaftGroup#spawnWhileLeader} creates the registration, and {@link #stop}
 * cancels it. This class is thread-safe.
 */
public final class LeaderActor {
  private static final NameRule NAME = new NameRule("The name of a leader's actor", 128);
  private static final ExtensionKey<Names> NAMES = new ExtensionKey<>(system -> new Names());

  private final CompletableFuture<Done> stopped = new CompletableFuture<>();
  private final ActorRef<LeaderActorSupervisor.Message> supervisor;

  /**
   * The names that are currently registered in one actor system, each in the form {@code
   * group/name}.
   */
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
          "This actor system already has an actor registered with spawnWhileLeader under the name "
              + key
              + ". Stop its LeaderActor first, or choose another name.");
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
   * Cancels the registration. The actor is stopped if it is running, and is not started again. The
   * peer remains the leader, so no other node starts the actor in its place. This method may be
   * called more than once.
   *
   * @return a future that completes when the actor has terminated. The actor's name can then be
   *     registered again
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
