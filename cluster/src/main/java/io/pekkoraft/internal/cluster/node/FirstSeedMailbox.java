package io.pekkoraft.internal.cluster.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.pekko.MailboxHooks;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.UnboundedMailbox;
import scala.Option;

/**
 * The mailbox of the internal Pekko actor with which the first seed node forms a new cluster if no
 * other seed node reports an existing cluster.
 *
 * <p>{@link RejoinGuard} replaces that actor with an actor that only joins, so that a restarted
 * first seed node cannot form a second cluster. However, Pekko may start its own actor before
 * {@link RejoinGuard} runs, and that actor may form a cluster after a single round trip. If {@link
 * RejoinGuard} is going to replace the actor, this mailbox therefore discards all of the actor's
 * messages, which keeps it idle until then. Otherwise this is an ordinary unbounded mailbox.
 */
public final class FirstSeedMailbox implements MailboxType {
  public FirstSeedMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    MailboxHooks.confirm(system.get(), this);
    return RejoinGuard.restrictsFirstSeed(Adapter.toTyped(system.get()))
        ? new DiscardingQueue()
        : new UnboundedMailbox().create(owner, system);
  }

  private static final class DiscardingQueue implements MessageQueue {
    @Override
    public void enqueue(ActorRef receiver, Envelope message) {}

    @Override
    public Envelope dequeue() {
      return null;
    }

    @Override
    public int numberOfMessages() {
      return 0;
    }

    @Override
    public boolean hasMessages() {
      return false;
    }

    @Override
    public void cleanUp(ActorRef owner, MessageQueue deadLetters) {}
  }
}
