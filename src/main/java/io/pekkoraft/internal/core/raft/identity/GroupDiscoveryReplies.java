package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.GroupDiscovered;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.OtherGroup;
import java.util.Optional;

/**
 * Answers discovery requests on behalf of a peer that already belongs to a group. A peer without a
 * group sends {@link DiscoverGroup} to find out whether its group exists (see {@link
 * GroupFormation}), and {@link SenderCheck} passes these requests to this class.
 *
 * <p>An <em>incarnation</em> is a random number that a peer chooses when it starts with an empty
 * disk. A founding member (one of the group's initial peers) receives {@code GroupDiscovered} if
 * both the initial and the current configuration record its incarnation. The leader also sends this
 * reply to a learner and to a peer that it is adding. The receiver then normally joins the group.
 *
 * <p>A sender that the group knows under another incarnation has lost or changed its disk, and
 * normally receives {@code IncarnationMismatch}. Any other sender that is not a member receives
 * {@code OtherGroup}.
 */
record GroupDiscoveryReplies(
    PeerState state, Outbox outbox, OtherGroupDetector otherGroupDetector) {

  void answer(KnownPeers known, DiscoverGroup request) {
    var from = request.from();
    var configuration = state.configuration();
    if (isFromFounderThatIsStillMember(request)) {
      replyDiscovered(request, state.identity().initialConfiguration());
    } else if (known.admit(request)) {
      replyDiscovered(request, Configuration.NONE);
    } else if (!configuration.allows(from, request.incarnation())) {
      known.onOtherIncarnation(from);
      replyMismatch(request, state.membership().version());
    } else if (!known.isMember(from)
        && !request.founders().equals(Configuration.NONE)
        && !state.identity().initialConfiguration().allows(from, request.incarnation())) {
      // The sender is a founding member that was removed from the group and has lost or changed
      // its disk. Report a mismatch, so that the sender stops acting as a founding member and
      // does not bootstrap a second group.
      replyMismatch(request, LogIndex.ZERO);
    } else if (!known.isMember(from)) {
      otherGroupDetector.onDiscoveryRequest(request);
      outbox.sendNow(from, new OtherGroup(state.id()));
    }
  }

  /**
   * Returns whether both the group's initial configuration and its current configuration contain
   * the sender with the incarnation given in {@code request}.
   */
  private boolean isFromFounderThatIsStillMember(DiscoverGroup request) {
    var senderIncarnation = Optional.of(request.incarnation());
    return state
            .identity()
            .initialConfiguration()
            .incarnationOf(request.from())
            .equals(senderIncarnation)
        && state.configuration().incarnationOf(request.from()).equals(senderIncarnation);
  }

  private void replyMismatch(DiscoverGroup request, LogIndex version) {
    var mismatch =
        new IncarnationMismatch(state.id(), state.term(), version, request.incarnation());
    outbox.sendNow(request.from(), mismatch);
  }

  private void replyDiscovered(DiscoverGroup request, Configuration initialConfiguration) {
    outbox.sendNow(
        request.from(),
        new GroupDiscovered(state.id(), request.incarnation(), initialConfiguration));
  }
}
