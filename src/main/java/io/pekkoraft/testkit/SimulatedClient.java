package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.core.group.client.RaftClientActor;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.RaftClientRequest;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.testkit.AppliedOracle.Submission;
import io.pekkoraft.testkit.linearizability.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/**
 * A simulated client process that runs the production code behind {@code RaftClient}. The client
 * opens a session, finds the leader, and resends unanswered commands, which the group applies at
 * most once. Create it with {@link Cluster#newClient}.
 *
 * <p>The client's requests and their replies travel over the simulated network, so they can be lost
 * or delayed. Only the test's thread may use this class.
 */
public final class SimulatedClient {
  private final Shared shared;

  /**
   * A separate history for reads with session consistency. Such reads may be stale, so they must
   * not be in the history whose linearizability is checked.
   */
  private final History sessionReads = new History();

  private final List<Request<?>> requests = new ArrayList<>();
  private final Set<SerialNumber> sent = new HashSet<>();

  /**
   * For each command object, its position in the order in which this client proposed its commands.
   * The value is empty if the same object was proposed more than once, because a message then does
   * not show which of the proposals it belongs to.
   */
  private final Map<Command<?>, OptionalLong> positions = new IdentityHashMap<>();

  private final Node node;
  private final ActorSystem<RaftClientRequest> client;

  /**
   * The log index up to which this client has seen all writes. A later session read must return the
   * state at this index or a newer state.
   */
  private long seenIndex;

  private boolean dropsReplies;
  private boolean dropsRequests;

  /** The parts of a simulation that its simulated clients and other simulated processes share. */
  record Shared(
      World world,
      Trace trace,
      Coverage coverage,
      Oracles oracles,
      Network network,
      PeerProcesses processes,
      List<PeerId> peers,
      PeerSettings settings,
      MonotonicReads monotonicReads,
      History history,
      List<Request<?>> requests) {
    void record(Object source, String what) {
      trace.record(world.now(), source, what);
    }
  }

  SimulatedClient(PeerId name, Shared shared, Optional<ClientRoute> route) {
    this.shared = shared;
    this.node = new Node(shared.world(), name, 1, null);
    this.client =
        shared
            .processes()
            .boot(node, route.map(this::over).orElseGet(() -> actor(shared::peers, transport())));
  }

  private Behavior<RaftClientRequest> actor(Supplier<List<PeerId>> peers, PeerTransport transport) {
    return RaftClientActor.create(
        new ClientSetup(
            PeerProcesses.GROUP,
            peers,
            shared.settings(),
            transport,
            node::nanoTime,
            shared.world().random()),
        Duration.ZERO);
  }

  private Behavior<RaftClientRequest> over(ClientRoute route) {
    return Behaviors.setup(context -> {
      var peers = route.connect(node, context.getSystem());
      return actor(
          peers::all,
          new PeerTransport() {
            @Override
            public <A> boolean ask(
                PeerId to,
                Function<ActorRef<StatusReply<A>>, ClientMessage.Request<A>> request,
                Duration timeout,
                Consumer<StatusReply<A>> onReply) {
              return peers.<A>ask(to, request.andThen(it -> recorded(it)), timeout, onReply);
            }
          });
    });
  }

  private PeerTransport transport() {
    return new PeerTransport() {
      @Override
      public <A> boolean ask(
          PeerId to,
          Function<ActorRef<StatusReply<A>>, ClientMessage.Request<A>> request,
          Duration timeout,
          Consumer<StatusReply<A>> onReply) {
        ActorRef<StatusReply<A>> replyTo =
            StubActorRef.of(node, reply -> carryReply(to, onReply, reply));
        var message = request.apply(replyTo);
        if (!dropsRequests) {
          shared.network().carry(node.peer(), to, () -> deliver(to, message));
        }
        // Always report the request as sent, because over a network the client cannot tell whether
        // the peer received it.
        return true;
      }
    };
  }

  private void deliver(PeerId to, ClientMessage.Request<?> message) {
    var peer = shared.processes().reachable(to).orElse(null);
    if (peer == null) {
      return;
    }
    recorded(message);
    shared.oracles().countRequest();
    shared.record(to, node.peer() + " asks for " + describe(message));
    shared.world().runAs(peer, () -> shared.processes().reference(peer).tell(message));
  }

  private <A> ClientMessage.Request<A> recorded(ClientMessage.Request<A> message) {
    if (message instanceof ClientMessage.ProposeOnce<?> once) {
      var number = once.number();
      // Identify the command by its session and sequence number only. The third field, the lowest
      // sequence number for which the client still needs a reply, may change when the command is
      // sent again, so it is replaced with a constant.
      var isNew = sent.add(new SerialNumber(number.session(), number.sequence(), 1));
      count(isNew ? "sent" : "sent again");
      positions
          .get(once.command())
          .ifPresent(position ->
              shared
                  .oracles()
                  .applied()
                  .sent(number, new Submission(node.peer(), position, once.command())));
    }
    return message;
  }

  private <A> void carryReply(PeerId peer, Consumer<StatusReply<A>> onReply, StatusReply<A> reply) {
    if (reply.isError()) {
      count(reply.getError().getClass().getSimpleName());
    }
    shared
        .network()
        .carry(
            peer,
            node.peer(),
            () -> {
              if (node.isAlive() && !dropsReplies) {
                shared.world().runAs(node, () -> onReply.accept(reply));
              }
            });
  }

  private void count(String what) {
    shared.coverage().count(Coverage.Kind.SESSION, what);
  }

  private static String describe(ClientMessage.Request<?> message) {
    if (message instanceof ClientMessage.ProposeOnce<?> once) {
      var number = once.number();
      return "%s as %s, lowest unanswered %d"
          .formatted(once.command(), number, number.lowestUnanswered());
    }
    return message instanceof ClientMessage.ReadRequest<?> query
        ? query.query() + ", " + query.consistency()
        : message.getClass().getSimpleName();
  }

  /**
   * Sends a command without waiting for the reply. The returned request shows the outcome as
   * virtual time advances.
   */
  public <R> Request<R> propose(Command<R> command) {
    positions.merge(
        command, OptionalLong.of(positions.size() + 1), (first, second) -> OptionalLong.empty());
    var request = new Request<R>(command, node, shared.history().called(node.peer(), command));
    return ask(
        request,
        replyTo -> new RaftClientRequest.Propose<>(command, replyTo),
        () -> seenIndex = Math.max(seenIndex, shared.monotonicReads().indexOf(command)));
  }

  /**
   * Sends a linearizable query without waiting for the reply. The returned request shows the
   * outcome as virtual time advances.
   */
  public <R> Request<R> read(Query<R> query) {
    var request = new Request<R>(query, node, shared.history().called(node.peer(), query));
    return ask(
        request,
        replyTo -> new RaftClientRequest.Read<>(query, ReadConsistency.linearizable(), replyTo),
        () -> {});
  }

  /**
   * Sends a query with session consistency, without waiting for the reply. The result must reflect
   * at least the writes and session reads of this client that had completed before this call. The
   * run fails if the simulation detects an older result.
   */
  public <R> Request<R> readInSession(Query<R> query) {
    var request = new Request<R>(query, node, sessionReads.called(node.peer(), query));
    var seenBeforeRead = seenIndex;
    return ask(
        request,
        replyTo -> new RaftClientRequest.Read<>(query, ReadConsistency.session(), replyTo),
        () ->
            seenIndex =
                Math.max(seenIndex, shared.monotonicReads().check(seenBeforeRead, request)));
  }

  private <R> Request<R> ask(
      Request<R> request,
      Function<ActorRef<StatusReply<R>>, RaftClientRequest> message,
      Runnable whenDone) {
    shared.record(node.peer(), "sends " + request.message());
    requests.add(request);
    shared.requests().add(request);
    ActorRef<StatusReply<R>> replyTo =
        StubActorRef.of(node, reply -> answered(request, reply, whenDone));
    shared.world().runAs(node, () -> client.tell(message.apply(replyTo)));
    return request;
  }

  private <R> void answered(Request<R> request, StatusReply<R> reply, Runnable whenDone) {
    try {
      request.answered(reply);
      shared.trace().record(shared.world().now(), node, 0, request::toString);
      if (request.outcome() == Request.Outcome.DONE) {
        whenDone.run();
      }
    } catch (AssertionError e) {
      // Fail the run explicitly, because throwing here would only stop the client's actor.
      shared.world().fail(e);
    }
  }

  /**
   * Returns the number of this client's requests that are waiting for a reply, or 0 if the client
   * has crashed.
   */
  public long pending() {
    requests.removeIf(request -> request.outcome() != Request.Outcome.PENDING);
    return requests.size();
  }

  /**
   * Drops all replies to this client until {@link #reconnect} is called. The client's requests
   * still reach the peers.
   */
  public void dropReplies() {
    dropsReplies = true;
  }

  /**
   * Drops all replies to this client, and all requests that it sends from now on, until {@link
   * #reconnect} is called.
   */
  public void isolate() {
    dropsReplies = true;
    dropsRequests = true;
  }

  /** Restores the delivery of messages after {@link #dropReplies} or {@link #isolate}. */
  public void reconnect() {
    dropsReplies = false;
    dropsRequests = false;
  }

  /** Kills the client's process. The outcome of its pending requests becomes unknown. */
  public void crash() {
    if (node.isAlive()) {
      shared.record(node.peer(), "crashes");
      node.kill();
    }
  }
}
