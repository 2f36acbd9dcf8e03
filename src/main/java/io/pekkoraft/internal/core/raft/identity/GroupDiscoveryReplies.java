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
 * Answers the discovery requests of peers that do not know yet whether their group exists. See
 * {@link GroupFormation}.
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
      // The sender is a removed founder with a new journal. It must not found another group.
      replyMismatch(request, LogIndex.ZERO);
    } else if (!known.isMember(from)) {
      otherGroupDetector.onDiscoveryRequest(request);
      outbox.sendNow(from, new OtherGroup(state.id()));
    }
  }

  /** Whether both the initial and the current configuration name the sender's incarnation. */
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
