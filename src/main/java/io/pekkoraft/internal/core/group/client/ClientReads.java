package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.RaftClientRequest.Read;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * Sends the reads of a {@link RaftClientActor}, and tracks the highest log index that the client
 * has seen in a successful reply. A read with session consistency carries this index, and the peer
 * delays the read until it has applied that index (thesis §6.4). The client therefore sees its own
 * successful writes, even when it reads from a follower.
 */
final class ClientReads {
  private final RequestRetrier requests;
  private LogIndex highestSeen = LogIndex.ZERO;

  ClientReads(RequestRetrier requests) {
    this.requests = requests;
  }

  void recordSeen(LogIndex index) {
    highestSeen = highestSeen.max(index);
  }

  <R> void read(Read<R> request, long deadline) {
    var consistency =
        request.consistency() instanceof ReadConsistency.Session
            ? ReadConsistency.atLeast(highestSeen)
            : request.consistency();
    var needsLeader =
        consistency instanceof ReadConsistency.Linearizable
            || consistency instanceof ReadConsistency.Lease;
    requests.add(
        new PendingRequest<IndexedResult<R>>(
            replyTo -> new ReadWithIndex<>(request.query(), consistency, replyTo),
            needsLeader ? PendingRequest.Target.LEADER : PendingRequest.Target.ANY_PEER,
            PendingRequest.Retry.UNTIL_DEADLINE,
            deadline,
            new ReadCallback<>(request)));
  }

  private final class ReadCallback<R> implements PendingRequest.Callback<IndexedResult<R>> {
    private final Read<R> request;

    private ReadCallback(Read<R> request) {
      this.request = request;
    }

    @Override
    public void succeeded(IndexedResult<R> reply) {
      recordSeen(reply.index());
      request.replyTo().tell(StatusReply.success(reply.result()));
    }

    @Override
    public void failed(Throwable failure) {
      request.replyTo().tell(StatusReply.error(failure));
    }

    /**
     * Reports the timeout as a request that had no effect, because a read changes nothing, no
     * matter how often it was sent.
     */
    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      request.replyTo().tell(StatusReply.error(requests.noEffectError(refusal)));
    }
  }
}
