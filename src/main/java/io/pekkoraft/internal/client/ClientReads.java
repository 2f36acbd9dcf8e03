package io.pekkoraft.internal.client;

import io.pekkoraft.ClientMessage.ReadWithIndex;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftClientRequest.Read;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import java.util.Optional;
import org.apache.pekko.pattern.StatusReply;

/**
 * The reads of a client, and the highest log index that it has seen. A read with session
 * consistency waits until the peer has applied this index (thesis §6.4).
 */
final class ClientReads {
  private final RequestRetrier requests;
  private LogIndex seen = LogIndex.ZERO;

  ClientReads(RequestRetrier requests) {
    this.requests = requests;
  }

  void saw(LogIndex index) {
    seen = seen.max(index);
  }

  <R> void read(Read<R> request, long deadline) {
    var consistency =
        request.consistency() instanceof ReadConsistency.Session
            ? ReadConsistency.atLeast(seen)
            : request.consistency();
    var needsLeader =
        consistency instanceof ReadConsistency.Linearizable
            || consistency instanceof ReadConsistency.Lease;
    requests.add(
        new PendingRequest<IndexedResult<R>>(
            replyTo -> new ReadWithIndex<>(request.query(), consistency, replyTo),
            needsLeader ? PendingRequest.Target.LEADER : PendingRequest.Target.ANY_PEER,
            PendingRequest.Retry.SESSION,
            deadline,
            new Reading<>(request)));
  }

  private final class Reading<R> implements PendingRequest.Callback<IndexedResult<R>> {
    private final Read<R> request;

    private Reading(Read<R> request) {
      this.request = request;
    }

    @Override
    public void succeeded(IndexedResult<R> reply) {
      saw(reply.index());
      request.replyTo().tell(StatusReply.success(reply.result()));
    }

    @Override
    public void failed(Throwable failure) {
      request.replyTo().tell(StatusReply.error(failure));
    }

    /** A read never has an effect, however often it was sent. */
    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      request.replyTo().tell(StatusReply.error(requests.notServed(refusal)));
    }
  }
}
