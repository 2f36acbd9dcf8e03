package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.internal.core.raft.leader.ReadabilityCheck;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadabilityReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadabilityRequest;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Answers the leader's {@link ReadabilityCheck}. The commands are not deserialized on the peer's
 * thread: the first command of a class can take longer than an election timeout, and all followers
 * are asked at once, so the leader would lose its quorum.
 *
 * @param isOutdated true if this peer was rolled back behind the version in effect. It then applies
 *     nothing, and must not keep the other members from using that version's commands
 */
public record ReadabilityReplies(
    PeerState state, Outbox outbox, ApplierView applier, BooleanSupplier isOutdated)
    implements PeerFeature {
  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(ReadabilityRequest.class, this::onRequest);
  }

  private void onRequest(ReadabilityRequest request) {
    var checks = applier.handlers().checks();
    if (isOutdated.getAsBoolean()) {
      reply(request, List.of());
    } else if (!checks.isBusy()) { // The leader repeats its request with each heartbeat.
      checks.run(
          () -> request.commands().stream().map(applier::shapeOf).toList(),
          shapes -> reply(request, shapes));
    }
  }

  private void reply(ReadabilityRequest request, List<Optional<Long>> shapes) {
    // The leader of a later term numbers its requests from 1 again.
    if (request.term().equals(state.term())) {
      outbox.sendNow(
          request.from(), new ReadabilityReply(state.id(), state.term(), request.number(), shapes));
    }
  }
}
