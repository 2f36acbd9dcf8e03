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
 * The mailbox of Pekko's recovery permitter, the actor that enforces {@code
 * max-concurrent-recoveries}. The mailbox itself grants the permit requests of Raft peers, so peers
 * neither wait for a permit nor count toward the limit.
 *
 * <p>Without this mailbox, a deadlock would be possible: recovering entities could hold all permits
 * while they wait for a replica of the event store (the Raft-replicated journal that holds their
 * events), and the replica's Raft peer would wait for a permit to recover its log.
 */
public final class RecoveryPermitMailbox implements MailboxType {
  /**
   * Marks a classic persistent actor whose recovery is exempt from {@code
   * max-concurrent-recoveries}.
   */
  public interface Exempt {}

  /** Creates the mailbox type. The parameters are unused, but Pekko requires this signature. */
  public RecoveryPermitMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    MailboxHooks.confirm(system.get(), this);
    return new Requests();
  }

  /**
   * Checks that Pekko's recovery permitter uses this mailbox.
   *
   * @throws IllegalStateException if the recovery permitter has a different mailbox
   */
  public static void requireInUse(ActorSystem system) {
    Persistence.get(system).recoveryPermitter(); // This call starts the permitter actor.
    MailboxHooks.require(
        system,
        RecoveryPermitMailbox.class,
        "entities and Raft replicas could deadlock over recovery permits");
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
