package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Delays the reply to a {@code TransferLeadership} request until the former leader has learned
 * which peer is the next leader. The result is not known earlier, because the former leader steps
 * down when the election begins, and a peer other than the transfer target may win that election.
 *
 * <p>A request whose reply is delayed succeeds if the former leader learns in time that the
 * transfer target is the next leader. Otherwise it fails with {@code OutcomeUnknown}.
 */
public final class TransferReply {
  private record Waiting(PeerId successor, ActorRef<StatusReply<PeerId>> replyTo) {}

  private Optional<Waiting> waiting = Optional.empty();

  public void awaitElection(PeerId successor, ActorRef<StatusReply<PeerId>> replyTo) {
    waiting = Optional.of(new Waiting(successor, replyTo));
  }

  public void leaderFound(PeerId leader) {
    take()
        .ifPresent(client -> {
          if (leader.equals(client.successor())) {
            client.replyTo().tell(StatusReply.success(leader));
          } else {
            fail(client, leader + " was elected");
          }
        });
  }

  /**
   * Fails the pending request, if there is one, with {@code OutcomeUnknown}. Called when the
   * election timer expires or this peer stops.
   */
  public void abandon() {
    take().ifPresent(client -> fail(client, "the former leader has not heard from a new one"));
  }

  private Optional<Waiting> take() {
    var client = waiting;
    waiting = Optional.empty();
    return client;
  }

  private static void fail(Waiting client, String reason) {
    var message =
        client.successor()
            + " was asked to take over, but "
            + reason
            + ". Check which peer leads before you repeat the transfer.";
    client.replyTo().tell(StatusReply.error(new OutcomeUnknown(message)));
  }
}
