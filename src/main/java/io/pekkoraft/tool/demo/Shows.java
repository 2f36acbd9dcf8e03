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
   * @param command creates the command from the actor that receives the reply
   * @return the reply. The stage fails with a {@link java.util.concurrent.TimeoutException} after
   *     {@code timeout}, or earlier with an exception that says why there will be no reply
   */
  <Reply> CompletionStage<Reply> ask(
      String show, Function<ActorRef<Reply>, Command> command, Duration timeout);

  /** Lets Cluster Sharding place shows on this node, and returns the shows of all nodes. */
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
