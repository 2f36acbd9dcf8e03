package io.pekkoraft.tool.demo;

import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.tool.demo.TicketOfficeNodes.NodeSlot.Phase;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.typed.GetShardRegionState;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Tracks the Raft role and the Cluster Sharding shards of one node of the ticket office demo, so
 * that the demo's web page can display them. The observer outlives restarts of the node, so the
 * history of roles includes the periods in which the node was down. The role, term and commit index
 * are those of the node's peer in the first (number 0) of the Raft groups that store the demo's
 * events. This class is thread-safe.
 */
final class NodeObserver {
  private static final String GROUP = GroupLayout.NAME_PREFIX + 0;
  private static final String DOWN = "DOWN";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_ROLES = 200;

  private final String id;
  private final Deque<RolePeriod> roles = new ArrayDeque<>();
  private Optional<TicketOfficeNode> observed = Optional.empty();
  private long commitIndex;
  private List<Shard> shards = List.of();

  /**
   * A period during which the node had one role. The period lasts until the next period starts.
   *
   * @param from the time at which the period started, in milliseconds since 1970
   * @param role the name of a {@link RaftStatus.Role}, or {@code DOWN}
   */
  record RolePeriod(long from, String role, long term) {}

  /**
   * A shard of Pekko Cluster Sharding, with the ids of the entities that are running in the shard.
   * Each entity sells the seats of one show, and its id is the show's name.
   */
  record Shard(String id, List<String> shows) {}

  /**
   * The state of a node, as the demo's web page displays it. For a node that is down, the term and
   * the commit index are the last values that the node reported.
   *
   * @param role the node's current role, which is the role of the last element of {@code roles}
   * @param roles the node's most recent roles, oldest first
   * @param console the URL of the node's web console, or empty if the console is not available
   */
  record ObservedNode(
      String id,
      Phase state,
      String role,
      long term,
      long commitIndex,
      List<Shard> shards,
      List<RolePeriod> roles,
      Optional<String> console) {
    boolean leads() {
      return role.equals(RaftStatus.Role.LEADER.name());
    }
  }

  NodeObserver(String id) {
    this.id = id;
    addRole(DOWN, 0);
  }

  synchronized ObservedNode observed(Phase phase) {
    var current = roles.getLast();
    return new ObservedNode(
        id,
        phase,
        current.role(),
        current.term(),
        commitIndex,
        shards,
        List.copyOf(roles),
        observed.flatMap(TicketOfficeNode::adminUrl));
  }

  /**
   * Starts to observe a node that has just been started. The commit index and the shards are
   * polled. Role changes are received from the event stream instead, because polling would miss a
   * candidate that wins its election within milliseconds.
   */
  synchronized void started(TicketOfficeNode node) {
    observed = Optional.of(node);
    var system = node.system();
    Behavior<RoleChanged> listener =
        Behaviors.receiveMessage(changed -> {
          if (changed.group().equals(GROUP)) {
            ifObserved(node, () -> addRole(changed.role().name(), changed.term().value()));
          }
          return Behaviors.same();
        });
    var subscriber = system.systemActorOf(listener, "roles", Props.empty());
    system.eventStream().tell(new EventStream.Subscribe<>(RoleChanged.class, subscriber));
    poll(node, () -> status(system), status -> status.ifPresent(this::onStatus));
    poll(node, () -> region(system), this::onRegion);
  }

  synchronized void stopped() {
    observed = Optional.empty();
    shards = List.of();
    addRole(DOWN, roles.getLast().term());
  }

  /**
   * Runs a query periodically until the node terminates, and passes each result to {@code
   * onResult}. A query that fails or times out is ignored, so the previous result remains in
   * effect.
   */
  private <T> void poll(
      TicketOfficeNode node, Supplier<CompletionStage<T>> query, Consumer<T> onResult) {
    Source.tick(Duration.ZERO, POLL_INTERVAL, Done.done())
        .mapAsync(1, tick -> query.get().handle((result, failure) -> Optional.ofNullable(result)))
        .runForeach(result -> ifObserved(node, () -> result.ifPresent(onResult)), node.system());
  }

  /**
   * Runs the update only if {@code node} is still the observed node. A killed node may continue to
   * report while its actor system terminates, and such reports must be ignored.
   */
  private synchronized void ifObserved(TicketOfficeNode node, Runnable update) {
    if (observed.equals(Optional.of(node))) {
      update.run();
    }
  }

  private static CompletionStage<Optional<RaftStatus>> status(ActorSystem<?> system) {
    return ExplanationCollector.ofLocalPeers(system, POLL_TIMEOUT)
        .thenApply(peers ->
            peers.stream()
                .flatMap(peer -> peer.status().stream())
                .filter(status -> status.group().equals(GROUP))
                .findFirst());
  }

  private static CompletionStage<ShardRegion.CurrentShardRegionState> region(
      ActorSystem<?> system) {
    return AskPattern.ask(
        ClusterSharding.get(system).shardState(),
        replyTo -> new GetShardRegionState(TicketOffice.KEY, replyTo),
        POLL_TIMEOUT,
        system.scheduler());
  }

  private void onStatus(RaftStatus status) {
    commitIndex = status.commitIndex().value();
    // If no role change has arrived yet, use the polled role, because the peer may have assumed
    // that role before the observer subscribed to the events.
    if (roles.getLast().role().equals(DOWN)) {
      addRole(status.role().name(), status.term().value());
    }
  }

  private void onRegion(ShardRegion.CurrentShardRegionState region) {
    shards =
        region.getShards().stream()
            .map(shard ->
                new Shard(shard.shardId(), shard.getEntityIds().stream().sorted().toList()))
            .sorted(Comparator.comparing(Shard::id))
            .toList();
  }

  private void addRole(String role, long term) {
    roles.addLast(new RolePeriod(System.currentTimeMillis(), role, term));
    if (roles.size() > MAX_ROLES) {
      roles.removeFirst();
    }
  }
}
