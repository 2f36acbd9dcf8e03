package io.pekkoraft.internal.cluster.node;

import io.pekkoraft.internal.cluster.downing.QuorumFailureDetector;
import io.pekkoraft.internal.core.common.pekko.RecoveryPermitMailbox;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the hooks that depend on private names of Pekko, which any release may change. {@link
 * RejoinGuard} checks its own, earlier.
 */
public final class PekkoHooks {
  private static final Logger LOG = LoggerFactory.getLogger(PekkoHooks.class);

  private PekkoHooks() {}

  /**
   * Blocks until Pekko has started its actors.
   *
   * @throws IllegalStateException if a hook that the node needs has no effect
   */
  public static void check(ActorSystem<?> system) {
    var config = system.settings().config();
    RecoveryPermitMailbox.requireInUse(system.classicSystem());
    if (RejoinGuard.isDecidedByQuorum(system)) {
      var settings = config.getConfig("pekko.cluster.failure-detector");
      new QuorumFailureDetector(settings, system.classicSystem().eventStream())
          .requireAddressFromPekko();
    }
    var eventStream = "/" + system.eventStream().path().name();
    if (!config.getObject("pekko.actor.deployment").containsKey(eventStream)) {
      LOG.warn(
          "A blocked default dispatcher can delay a failover, because Pekko's event stream runs on"
              + " it. Set pekko.actor.deployment.\"{}\".dispatcher = pekko-raft.dispatcher.",
          eventStream);
    }
  }
}
