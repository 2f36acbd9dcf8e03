package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.common.pekko.ReplyRef;
import org.apache.pekko.actor.Status;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Completes an ask with the failure of its command, or with the reply that another node has
 * returned.
 */
public record AskListener(ActorSystem<?> system, ReplyRef<?> replyRef) implements DeliveryListener {
  @Override
  public void failed(Throwable reason) {
    replyRef.complete(new Status.Failure(reason));
  }

  @Override
  public void handledRemotely(byte[] outcome) {
    try {
      InboundCommand.readReply(system, outcome).ifPresent(replyRef::complete);
    } catch (RuntimeException e) {
      failed(
          new ResultLost(
              "The command was handled, but its reply can't be deserialized ("
                  + e.getMessage()
                  + "). Run the same version of the application on all nodes."));
    }
  }
}
