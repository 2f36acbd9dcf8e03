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
 * Knows the Raft role and the shards of one node of the ticket office, across its restarts.
 * Thread-safe.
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
   * @param from when the node took the role, in milliseconds since 1970
   * @param role the name of a {@link RaftStatus.Role}, or {@code DOWN}
   */
  record RolePeriod(long from, String role, long term) {}

  /** A shard of Pekko Cluster Sharding, with the shows whose entities run in it. */
  record Shard(String id, List<String> shows) {}

  /**
   * The state of a node. A node that is down has the term and commit index that it reported last.
   *
   * @param role the current one of {@code roles}
   * @param roles the latest roles, the oldest first
   * @param console the URL of the node's console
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

  /** Roles come from events, because a poll would miss a candidate that wins in milliseconds. */
  synchronized void started(TicketOfficeNode node) {
    observed = Optional.of(node);
    var system = node.system();
    Behavior<RoleChanged> listener =
        Behaviors.receiveMessage(
            changed -> {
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

  /** Polls until the node terminates. After a query without a reply, the previous result stays. */
  private <T> void poll(
      TicketOfficeNode node, Supplier<CompletionStage<T>> query, Consumer<T> onResult) {
    Source.tick(Duration.ZERO, POLL_INTERVAL, Done.done())
        .mapAsync(1, tick -> query.get().handle((result, failure) -> Optional.ofNullable(result)))
        .runForeach(result -> ifObserved(node, () -> result.ifPresent(onResult)), node.system());
  }

  /** Ignores what a killed node reports while its actor system terminates. */
  private synchronized void ifObserved(TicketOfficeNode node, Runnable update) {
    if (observed.equals(Optional.of(node))) {
      update.run();
    }
  }

  private static CompletionStage<Optional<RaftStatus>> status(ActorSystem<?> system) {
    return ExplanationCollector.ofLocalPeers(system, POLL_TIMEOUT)
        .thenApply(
            peers ->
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
    // The peer may have taken its role before the subscription.
    if (roles.getLast().role().equals(DOWN)) {
      addRole(status.role().name(), status.term().value());
    }
  }

  private void onRegion(ShardRegion.CurrentShardRegionState region) {
    shards =
        region.getShards().stream()
            .map(
                shard ->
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
