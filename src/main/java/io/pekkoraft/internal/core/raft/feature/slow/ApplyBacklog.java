package io.pekkoraft.internal.core.raft.feature.slow;

import io.pekkoraft.Term;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.peer.ApplyLoop;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AvoidAsLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import java.util.Optional;

/**
 * Keeps a follower with an {@linkplain ApplyLoop#hasBacklog apply backlog} from becoming the leader
 * while another voter could. The follower asks its leader to avoid it as a transfer target, and
 * lets the other voters campaign first. It still campaigns in the end, because its log may be the
 * only one that can win.
 */
public final class ApplyBacklog implements PeerFeature {
  private static final int MAX_POSTPONED_ELECTIONS = 2;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final ApplyLoop applyLoop;
  private int postponedElections;
  private Term reportedIn = Term.ZERO;
  private long reportedAtNanos;

  public ApplyBacklog(PeerContext context, PeerState state, Outbox outbox, ApplyLoop applyLoop) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applyLoop = applyLoop;
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (!(message instanceof FromLeader)) {
      return;
    }
    postponedElections = 0;
    if (applyLoop.hasBacklog() && isReportDue()) {
      reportedIn = state.term();
      reportedAtNanos = context.nanoTime();
      outbox.sendNow(message.from(), AvoidAsLeader.forBacklog(state.id(), state.term()));
    }
  }

  private boolean isReportDue() {
    return !reportedIn.equals(state.term())
        || context.nanoTime() - reportedAtNanos >= context.settings().heartbeatInterval().toNanos();
  }

  public Optional<Problem> problem() {
    return applyLoop.hasBacklog()
        ? Optional.of(
            Problem.of(
                Problem.Kind.APPLY_BACKLOG,
                "has committed entries that wait "
                    + applyLoop.backlogAge().toMillis()
                    + " ms or longer for its state machine"))
        : Optional.empty();
  }

  @Override
  public boolean postponesElection() {
    return applyLoop.hasBacklog()
        && !state.otherVoters().isEmpty()
        && postponedElections++ < MAX_POSTPONED_ELECTIONS;
  }
}
