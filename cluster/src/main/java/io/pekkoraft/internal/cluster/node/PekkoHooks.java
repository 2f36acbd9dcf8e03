package io.pekkoraft.internal.cluster.node;

import io.pekkoraft.internal.cluster.downing.QuorumFailureDetector;
import io.pekkoraft.internal.cluster.downing.RemovalMailbox;
import io.pekkoraft.internal.core.common.pekko.MailboxHooks;
import io.pekkoraft.internal.core.common.pekko.RecoveryPermitMailbox;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks at startup that the library's hooks into Pekko's internals are in effect. The hooks, such
 * as a custom mailbox for one of Pekko's own actors, depend on private names that any Pekko release
 * may change. Without this check, such a change would silently disable a hook. {@link RejoinGuard}
 * checks its own hook earlier in the startup.
 */
public final class PekkoHooks {
  private static final Logger LOG = LoggerFactory.getLogger(PekkoHooks.class);

  private PekkoHooks() {}

  /**
   * Checks the hooks. This method blocks until Pekko has started the affected actors.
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
      MailboxHooks.require(
          system.classicSystem(),
          RemovalMailbox.class,
          "the actors of a downed node could start elsewhere before they have stopped");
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
