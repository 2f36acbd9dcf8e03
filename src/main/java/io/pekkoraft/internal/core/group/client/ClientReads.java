package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimedRead;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.RaftClientRequest.Read;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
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

  <R> void read(Read<R> request, Duration timeout, long deadline) {
    send(
        request.query(),
        request.consistency(),
        deadline,
        new ReadCallback<>(request.replyTo(), IndexedResult::result, timeout));
  }

  <R> void read(TimedRead<R> request, Duration timeout, long deadline) {
    send(
        request.query(),
        request.consistency(),
        deadline,
        new ReadCallback<>(request.replyTo(), Function.identity(), timeout));
  }

  private <R> void send(
      Query<R> query, ReadConsistency requested, long deadline, ReadCallback<R, ?> callback) {
    var consistency =
        requested instanceof ReadConsistency.Session
            ? ReadConsistency.atLeast(highestSeen)
            : requested;
    var needsLeader =
        consistency instanceof ReadConsistency.Linearizable
            || consistency instanceof ReadConsistency.Lease;
    requests.add(
        new PendingRequest<IndexedResult<R>>(
            replyTo -> new ReadWithIndex<>(query, consistency, replyTo),
            needsLeader ? PendingRequest.Target.LEADER : PendingRequest.Target.ANY_PEER,
            PendingRequest.Retry.UNTIL_DEADLINE,
            deadline,
            callback));
  }

  private final class ReadCallback<R, A> implements PendingRequest.Callback<IndexedResult<R>> {
    private final ActorRef<StatusReply<A>> requester;
    private final Function<IndexedResult<R>, A> answer;
    private final Duration timeout;

    private ReadCallback(
        ActorRef<StatusReply<A>> requester,
        Function<IndexedResult<R>, A> answer,
        Duration timeout) {
      this.requester = requester;
      this.answer = answer;
      this.timeout = timeout;
    }

    @Override
    public void succeeded(IndexedResult<R> reply) {
      recordSeen(reply.index());
      requester.tell(StatusReply.success(answer.apply(reply)));
    }

    @Override
    public void failed(Throwable failure) {
      requester.tell(StatusReply.error(failure));
    }

    /**
     * Reports the timeout as a request that had no effect, because a read changes nothing, no
     * matter how often it was sent.
     */
    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      requester.tell(StatusReply.error(requests.noEffectError(refusal, timeout)));
    }
  }
}
