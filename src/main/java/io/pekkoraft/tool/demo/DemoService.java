package io.pekkoraft.tool.demo;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Route;

/** An application that a {@link NodeProcess} runs: the key-value store or the ticket office. */
interface DemoService {
  /**
   * Starts the parts of the application that run on this node.
   *
   * @param nodes the addresses of the nodes, including this one
   * @throws StartupException when the application can't start; the message tells the operator what
   *     to do
   */
  Running start(ActorSystem<?> system, NodeArguments arguments, Map<PeerId, Address> nodes)
      throws StartupException;

  /** The console line for an event; empty for events that are not printed. */
  Optional<String> consoleLine(RaftEvent event);

  /**
   * The running application.
   *
   * @param route the routes of its HTTP server
   * @param maxBodyBytes the maximum size of a request body
   * @param usage the lines that the node prints after its start, in which {@code %1$s} stands for
   *     the node's URL
   * @param stop called at shutdown, after the HTTP server has stopped
   */
  record Running(
      Route route, int maxBodyBytes, String usage, Supplier<CompletionStage<Done>> stop) {}
}
