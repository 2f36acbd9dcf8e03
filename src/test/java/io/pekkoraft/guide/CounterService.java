package io.pekkoraft.guide;

import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/** The actor that docs/raft/clients.md quotes. */
public class CounterService {
  public sealed interface Message {}

  public record Increase(long amount, ActorRef<StatusReply<Long>> replyTo) implements Message {}

  private record Increased(Increase request, StatusReply<Long> result) implements Message {}

  public static Behavior<Message> create() {
    return Behaviors.supervise(Behaviors.setup(CounterService::start))
        .onFailure(SupervisorStrategy.restart());
  }

  private static Behavior<Message> start(ActorContext<Message> context) {
    var peers = PeerId.setOf("p1", "p2", "p3");
    var counter = RaftGroup.spawn(context, "counter", peers, Counter::new).withDirectCallbacks();

    return Behaviors.receive(Message.class)
        .onMessage(
            Increase.class,
            request -> {
              context.pipeToSelf(
                  counter.propose(new Counter.Add(request.amount())),
                  (sum, failure) ->
                      new Increased(
                          request,
                          failure == null ? StatusReply.success(sum) : StatusReply.error(failure)));
              return Behaviors.same();
            })
        .onMessage(
            Increased.class,
            done -> {
              done.request().replyTo().tell(done.result());
              return Behaviors.same();
            })
        .build();
  }
}
