package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import scala.reflect.ClassTag;

/**
 * Triggers one round of Pekko Cluster's gossip, by sending the private message that Pekko's own
 * gossip timer sends. {@code GossipAccelerator} uses this class to spread membership changes
 * faster.
 *
 * <p>The message is looked up by its class name, because Pekko Cluster is an optional dependency.
 * This class is thread-safe.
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

  /**
   * Returns a trigger for the actor system, or empty if this version of Pekko does not have the
   * private gossip message.
   */
  public static Optional<GossipTrigger> of(ActorSystem<?> system) {
    var classic = (ExtendedActorSystem) system.classicSystem();
    var message = classic.dynamicAccess().getObjectFor(MESSAGE, ClassTag.AnyRef());
    return message.isSuccess()
        ? Optional.of(new GossipTrigger(classic.actorSelection(DAEMON), message.get()))
        : Optional.empty();
  }

  /**
   * Makes Pekko Cluster gossip now, as if its gossip timer had fired. Pekko chooses the recipient.
   */
  public void gossip() {
    daemon.tell(message, ActorRef.noSender());
  }
}
