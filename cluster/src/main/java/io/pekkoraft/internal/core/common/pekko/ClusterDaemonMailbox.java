package io.pekkoraft.internal.core.common.pekko;

import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.ClusterCoreDaemon;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.ProducesMessageQueue;
import org.apache.pekko.dispatch.UnboundedMailbox;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * A mailbox for Pekko Cluster's core actor that can postpone the removal of a downed member.
 *
 * <p>Pekko's leader removes a member that is down and unreachable at its next periodic tick, and
 * the member's singletons and shards then start elsewhere. This mailbox drops these ticks until
 * {@link #mayRemove} agrees. The member thus keeps blocking membership changes, as every
 * unreachable member does until it is downed.
 *
 * <p>The mailbox reads the actor's own state on the actor's thread, because the published cluster
 * state may lag behind the state on which the leader acts.
 */
@NullMarked
public abstract class ClusterDaemonMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {

  /**
   * Returns true if Pekko may remove a member that is down and unreachable. Must not block.
   *
   * @param isSuperseded true if Pekko has given up on the member's process, normally because
   *     another process asks to join with the member's address
   */
  protected abstract boolean mayRemove(ActorSystem system, long uid, boolean isSuperseded);

  @Override
  public final MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    MailboxHooks.confirm(system.get(), this);
    return new UnboundedMailbox.MessageQueue() {
      @Override
      public @Nullable Envelope dequeue() {
        var next = super.dequeue();
        while (next != null
            && next.message() instanceof InternalClusterAction.LeaderActionsTick$
            && wouldRemoveEarly(owner.get(), system.get())) {
          next = super.dequeue();
        }
        return next;
      }
    };
  }

  private boolean wouldRemoveEarly(ActorRef owner, ActorSystem system) {
    if (!(owner instanceof ActorRefWithCell ref
        && ref.underlying() instanceof ActorCell cell
        && cell.actor() instanceof ClusterCoreDaemon daemon)) {
      return false;
    }
    var gossip = daemon.latestGossip();
    // A downed node is never the leader, and needs the tick to shut down.
    if (isDown(gossip.member(daemon.cluster().selfUniqueAddress()))) {
      return false;
    }
    var reachability = gossip.overview().reachability();
    return gossip
        .members()
        .exists(member -> {
          var node = member.uniqueAddress();
          return isDown(member)
              && !reachability.isReachable(node)
              && !mayRemove(
                  system,
                  node.longUid(),
                  reachability.status(node) instanceof Reachability.Terminated$);
        });
  }

  private static boolean isDown(Member member) {
    return member.status().equals(MemberStatus.down());
  }
}
