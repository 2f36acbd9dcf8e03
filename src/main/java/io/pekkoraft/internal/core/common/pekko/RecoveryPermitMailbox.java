package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.Config;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.UnboundedMailbox;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.RecoveryPermitter;
import scala.Option;

/**
 * The mailbox of the actor that enforces {@code max-concurrent-recoveries}. It answers the peers
 * itself, so that they neither wait nor count. Otherwise, entities that wait for a replica could
 * hold all permits, while the replica waits for one.
 */
public final class RecoveryPermitMailbox implements MailboxType {
  /** A classic persistent actor that recovers without a permit. */
  public interface Exempt {}

  /** Pekko requires this signature. */
  public RecoveryPermitMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    MailboxHooks.confirm(system.get(), this);
    return new Requests();
  }

  /**
   * @throws IllegalStateException if Pekko's actor has another mailbox
   */
  public static void requireInUse(ActorSystem system) {
    Persistence.get(system).recoveryPermitter(); // Starts the actor.
    MailboxHooks.require(
        system, RecoveryPermitMailbox.class, "entities and replicas could wait for each other");
  }

  private static final class Requests extends UnboundedMailbox.MessageQueue {
    @Override
    public void enqueue(ActorRef permitter, Envelope envelope) {
      if (!(envelope.message() instanceof RecoveryPermitter.Request)
          || !isExempt(envelope.sender())) {
        super.enqueue(permitter, envelope);
      } else if (envelope.message() == RecoveryPermitter.RequestRecoveryPermit$.MODULE$) {
        envelope.sender().tell(RecoveryPermitter.RecoveryPermitGranted$.MODULE$, permitter);
      }
    }
  }

  private static boolean isExempt(ActorRef sender) {
    return sender instanceof ActorRefWithCell local
        && Exempt.class.isAssignableFrom(local.underlying().props().actorClass());
  }
}
