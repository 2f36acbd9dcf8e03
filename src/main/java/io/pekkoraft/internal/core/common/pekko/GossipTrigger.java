package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import scala.reflect.ClassTag;

/**
 * Makes Pekko Cluster gossip once, with the private message that its own timer sends. The message
 * is looked up by its name, because Pekko Cluster is an optional dependency. Thread-safe.
 */
public final class GossipTrigger {
  private static final String MESSAGE = "org.apache.pekko.cluster.InternalClusterAction$GossipTick";
  private static final String DAEMON = "/system/cluster/core/daemon";

  private final ActorSelection daemon;
  private final Object message;

  private GossipTrigger(ActorSelection daemon, Object message) {
    this.daemon = daemon;
    this.message = message;
  }

  /** Returns the trigger, or empty if this version of Pekko lacks the message. */
  public static Optional<GossipTrigger> of(ActorSystem<?> system) {
    var classic = (ExtendedActorSystem) system.classicSystem();
    var message = classic.dynamicAccess().getObjectFor(MESSAGE, ClassTag.AnyRef());
    return message.isSuccess()
        ? Optional.of(new GossipTrigger(classic.actorSelection(DAEMON), message.get()))
        : Optional.empty();
  }

  /** Sends this node's state to one other member, which Pekko chooses. */
  public void gossip() {
    daemon.tell(message, ActorRef.noSender());
  }
}
