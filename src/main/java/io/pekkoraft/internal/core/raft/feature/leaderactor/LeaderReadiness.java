package io.pekkoraft.internal.core.raft.feature.leaderactor;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.LeadershipPeriod;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.GetLeadership;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Tells the actors of a node for how long this leader is ready. It is ready once it has applied the
 * first entry of its term, and so all that earlier leaders have committed (§8), and for as long as
 * it leads and can apply entries.
 *
 * <p>A message that announces the end could be missed: a peer that crashes sends none, and its
 * {@code PostStop} signal waits for a snapshot that is being written. So the leader hands out a
 * sentinel, a child actor without behavior, and others watch that. The leader stops it, and Pekko
 * does so as soon as the peer fails or is stopped.
 */
public final class LeaderReadiness implements PeerFeature {
  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final LogIndex firstOwnIndex;
  private boolean isReady;

  /** Spawned at the first request, because most groups get none. */
  private Optional<ActorRef<Void>> sentinel = Optional.empty();

  public LeaderReadiness(
      PeerContext context, PeerState state, Applier<?> applier, LogIndex firstOwnIndex) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.firstOwnIndex = firstOwnIndex;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(GetLeadership.class, this::onRequest);
  }

  @Override
  public void onStateChanged() {
    if (applier.failedEntry().isPresent()) {
      end();
    } else if (!isReady && applier.lastApplied().isAtLeast(firstOwnIndex)) {
      isReady = true;
      context.publish(new RaftEvent.LeaderReady(state.group(), state.id(), state.term()));
    }
  }

  /** Answers only while the leader is ready. Otherwise the sender waits for {@code LeaderReady}. */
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
