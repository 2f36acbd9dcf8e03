package io.pekkoraft.internal.core.group;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.util.Optional;
import org.apache.pekko.actor.DeadLetter;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/**
 * Answers requests to stopped peers with {@link NotLeader}, so that clients do not wait for their
 * timeouts. The requests are taken from the dead letters that Pekko publishes on the event stream.
 */
final class UndeliveredRequests {
  private UndeliveredRequests() {}

  static void start(ActorSystem<?> system) {
    system.systemActorOf(
        create(),
        "pekko-raft-undelivered-requests",
        DispatcherSelector.fromConfig(RaftDispatchers.TIMERS_ID));
  }

  private static Behavior<DeadLetter> create() {
    return Behaviors.setup(context -> {
      context
          .getSystem()
          .eventStream()
          .tell(new EventStream.Subscribe<>(DeadLetter.class, context.getSelf()));
      return Behaviors.receive((unused, undelivered) -> {
        if (undelivered.message() instanceof Request<?> request) {
          refuse(request);
        } else if (undelivered.message() instanceof RequestBatch batch) {
          batch.requests().take().forEach(UndeliveredRequests::refuse);
        }
        return Behaviors.same();
      });
    });
  }

  private static void refuse(Request<?> request) {
    request.replyTo().tell(StatusReply.error(new NotLeader(Optional.empty())));
  }
}
