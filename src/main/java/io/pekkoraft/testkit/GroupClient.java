package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/**
 * A simulated client process that sends requests through the production {@link RaftGroup}, which
 * finds the leader. Create it with {@link Cluster#newGroupClient}. Its requests and their replies
 * travel over the simulated network, so they can be lost or delayed.
 *
 * <p>Only the test's thread may use this class.
 */
public final class GroupClient {
  private final SimulatedClient.Shared shared;
  private final Node node;
  private final PeersOnNetwork peers;
  private final RaftGroup group;
  private int pending;

  GroupClient(PeerId name, SimulatedClient.Shared shared) {
    this.shared = shared;
    this.node = new Node(shared.world(), name, 1, null);
    var system = shared.processes().boot(node, Behaviors.empty());
    this.peers = new PeersOnNetwork(node, shared);
    this.group =
        RaftGroup.of(
            system,
            PeerProcesses.GROUP,
            PeerId.sorted(shared.peers()),
            RaftSettings.create(shared.settings().config()));
  }

  /**
   * Sends a command without waiting for the reply. The returned request shows the outcome as
   * virtual time advances.
   */
  public <R> Request<R> propose(Command<R> command) {
    var call = shared.history().called(node.peer(), command);
    return ask(new Request<>(command, node, call), group -> group.propose(command));
  }

  /**
   * Sends a linearizable query without waiting for the reply. The returned request shows the
   * outcome as virtual time advances.
   */
  public <R> Request<R> read(Query<R> query) {
    var call = shared.history().called(node.peer(), query);
    return ask(new Request<>(query, node, call), group -> group.read(query));
  }

  private <R> Request<R> ask(Request<R> request, Function<RaftGroup, CompletionStage<R>> send) {
    shared.record(node.peer(), "asks the group for " + request.message());
    shared.requests().add(request);
    pending++;
    shared
        .world()
        .runAs(
            node,
            () -> {
              shared.peers().forEach(peers::updateReference);
              send.apply(group)
                  .whenComplete((result, failure) -> answered(request, result, failure));
            });
    return request;
  }

  private <R> void answered(Request<R> request, R result, Throwable failure) {
    pending--;
    try {
      request.answered(failure == null ? StatusReply.success(result) : StatusReply.error(failure));
      shared.trace().record(shared.world().now(), node, 0, request::toString);
    } catch (AssertionError e) {
      // Fail the run explicitly, because the future would swallow an error that is thrown here.
      shared.world().fail(e);
    }
  }

  /** Returns the number of this client's requests that have not been answered. */
  int pending() {
    return pending;
  }

  /** Kills the client's process, so that the replies to its pending requests are lost. */
  void crash() {
    node.kill();
  }
}
