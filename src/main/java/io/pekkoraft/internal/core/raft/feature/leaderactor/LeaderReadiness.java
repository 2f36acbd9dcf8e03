package io.pekkoraft.internal.core.raft.feature.leaderactor;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.LeadershipPeriod;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.GetLeadership;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Lets other actors on this node find out when this leader becomes ready, and when it ceases to be
 * ready. {@code LeaderActorSupervisor} uses this information to run an application's actor only
 * during that period.
 *
 * <p>A leader is ready once it has applied the first entry of its term, and with it all entries
 * that earlier leaders have committed (§8). It stays ready for as long as it leads and can apply
 * entries.
 *
 * <p>A message that announces the end of the period would be unreliable: a peer that crashes sends
 * no message, and its {@code PostStop} signal is delayed while a snapshot is being written. The
 * leader therefore hands out a <em>sentinel</em>, a child actor that does nothing, for other actors
 * to watch. The leader stops the sentinel when it is no longer ready, and Pekko stops the sentinel
 * as soon as the peer fails or is stopped.
 */
public final class LeaderReadiness implements PeerFeature {
  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final StateTrust trust;
  private final LogIndex firstOwnIndex;
  private boolean isReady;

  /**
   * The child actor whose termination signals that the leader is no longer ready. It is spawned on
   * the first {@link GetLeadership} request, because most groups never receive such a request.
   */
  private Optional<ActorRef<Void>> sentinel = Optional.empty();

  public LeaderReadiness(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      StateTrust trust,
      LogIndex firstOwnIndex) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.trust = trust;
    this.firstOwnIndex = firstOwnIndex;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(GetLeadership.class, this::onRequest);
  }

  @Override
  public void onStateChanged() {
    if (applier.failedEntry().isPresent() || trust.quarantine().isPresent()) {
      end();
    } else if (!isReady && applier.lastApplied().isAtLeast(firstOwnIndex)) {
      isReady = true;
      context.publish(new RaftEvent.LeaderReady(state.group(), state.id(), state.term()));
    }
  }

  /**
   * Replies with the term and the sentinel if the leader is ready. Otherwise the request is
   * ignored, and the sender asks again when it receives the {@code LeaderReady} event.
   */
  private void onRequest(GetLeadership request) {
    if (isReady) {
      sentinel = sentinel.or(() -> Optional.of(spawnSentinel()));
      request
          .replyTo()
          .tell(
              new LeadershipPeriod(
                  state.term(), context.actor().getSelf(), sentinel.orElseThrow()));
    }
  }

  private ActorRef<Void> spawnSentinel() {
    return context.actor().spawnAnonymous(Behaviors.empty(), RaftDispatchers.PEERS);
  }

  @Override
  public void onRoleEnd() {
    end();
  }

  private void end() {
    isReady = false;
    sentinel.ifPresent(context.actor()::stop);
    sentinel = Optional.empty();
  }
}
