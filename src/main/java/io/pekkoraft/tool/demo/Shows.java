package io.pekkoraft.tool.demo;

import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.tool.demo.TicketOffice.Command;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;

/**
 * Sends commands to the entities of the ticket office demo, one entity for each show. An instance
 * reaches either the replicated or the plain entities (see {@link Variant}).
 */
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

  /** The shows of {@link TicketOffice}, which must have been started in this actor system. */
  static Shows replicated(ActorSystem<?> system) {
    return new Replicated(RaftSharding.get(system));
  }

  /** The shows of {@link PlainTicketOffice}, which must have been started in this actor system. */
  static Shows plain(ActorSystem<?> system) {
    return new Plain(ClusterSharding.get(system));
  }

  record Replicated(RaftSharding sharding) implements Shows {
    @Override
    public <Reply> CompletionStage<Reply> ask(
        String show, Function<ActorRef<Reply>, Command> command, Duration timeout) {
      return sharding.entityRefFor(TicketOffice.KEY, show).ask(command, timeout);
    }
  }

  record Plain(ClusterSharding sharding) implements Shows {
    @Override
    public <Reply> CompletionStage<Reply> ask(
        String show, Function<ActorRef<Reply>, Command> command, Duration timeout) {
      return sharding.entityRefFor(PlainTicketOffice.KEY, show).ask(command::apply, timeout);
    }
  }

  /** The two implementations of a show that the demo compares. */
  enum Variant {
    /** {@link TicketOffice}: replicated entities. */
    REPLICATED,
    /** {@link PlainTicketOffice}: event-sourced actors on Pekko Cluster Sharding. */
    PLAIN;

    /** The name in the HTTP interface. */
    @JsonValue
    String httpName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
