package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.TicketOffice.Command;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;

/** Sends commands to the entities of the ticket office demo, one entity for each show. */
interface Shows {
  /**
   * Sends a command to the show with the given name.
   *
   * @param command creates the command, given the actor that will receive the reply
   * @return the reply. The stage fails with a {@link java.util.concurrent.TimeoutException} after
   *     {@code timeout}, or earlier with an exception that explains why there will be no reply
   */
  <Reply> CompletionStage<Reply> ask(
      String show, Function<ActorRef<Reply>, Command> command, Duration timeout);

  /**
   * Initializes Cluster Sharding for the show entities, so that this node can host them. The
   * returned instance reaches a show on any node.
   */
  static Shows start(ActorSystem<?> system) {
    var sharding = ClusterSharding.get(system);
    sharding.init(TicketOffice.entity());
    return new Sharded(sharding);
  }

  record Sharded(ClusterSharding sharding) implements Shows {
    @Override
    public <Reply> CompletionStage<Reply> ask(
        String show, Function<ActorRef<Reply>, Command> command, Duration timeout) {
      return sharding.entityRefFor(TicketOffice.KEY, show).ask(command::apply, timeout);
    }
  }
}
