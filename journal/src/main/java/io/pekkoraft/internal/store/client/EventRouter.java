package io.pekkoraft.internal.store.client;

import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.core.common.pekko.MailboxLookup;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.writer.EventWriters;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * The {@link EventClient} of a node. It passes each request to the {@link WriterClient} of the
 * event group that stores the request's slice. An event group is a Raft group that stores the
 * entities of a range of Pekko's slices.
 *
 * <p>The replicated <em>placement table</em> records the nodes of an event store and where its
 * groups run. Once this node has that table and is a member of a Pekko Cluster, that cluster is
 * <em>unverified</em> until two checks have passed. The router holds requests during this time (see
 * {@link Placement#isInUnverifiedCluster}).
 *
 * <ul>
 *   <li>This node's table must have the same id as the cluster's table. Otherwise, the node may
 *       have joined the cluster of another event store.
 *   <li>The table must record this node or its data directory, unless the downing provider of
 *       another library is used. Nodes that restart and cannot reach the existing Pekko Cluster may
 *       form a new one. They first wait long enough for the recorded members of the existing
 *       cluster to stop. They would not wait for an unrecorded node, so an entity could run on that
 *       node and in the new cluster at the same time.
 * </ul>
 *
 * The {@link Placement} can also {@linkplain Placement#refused reject} this node, for example
 * because the node is configured with the wrong number of event groups. Later requests then fail
 * with the reason.
 */
public final class EventRouter implements EventClient {
  /**
   * The time that is added to the timeout of a request for the router's own fallback timer. A
   * {@link WriterClient} normally completes each request within the request's timeout, but it
   * cannot do so if, for example, the actor system terminates.
   */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final LocalAsk ask;
  private final Placement placement;
  private final PeerSettings raft;
  private final EventWriters writers;
  private final ProjectionProtocol projections;
  private final LocalReplicaReads localReads;

  /** The client actor for each event group, indexed by group number. */
  private final List<ActorRef<WriterClient.Message>> clients;

  /**
   * The requests that are waiting for {@link Placement#clusterVerified}, in the order of their
   * arrival. Guarded by {@code this}.
   */
  private final Set<StoreRequest<?>> held = new LinkedHashSet<>();

  /** By group number, 1 if the group has answered a request. */
  private final AtomicIntegerArray answered;

  private volatile boolean mayHold = true;
  private volatile boolean isPlaced;
  private volatile @Nullable Throwable refusal;

  /**
   * Creates the router, and spawns a {@link WriterClient} for each event group.
   *
   * @param replicas the replicas on this node, or empty if the node has no data directory in which
   *     to store replicas
   */
  public EventRouter(
      ActorSystem<?> system,
      Placement placement,
      PeerSettings raft,
      EventWriters writers,
      Optional<NodeStore> replicas,
      ProjectionProtocol projections) {
    this.system = system;
    this.ask = LocalAsk.in(system);
    this.placement = placement;
    this.raft = raft;
    this.writers = writers;
    this.projections = projections;
    this.answered = new AtomicIntegerArray(placement.layout().count());
    this.localReads = new LocalReplicaReads(ask, replicas);
    this.clients = placement.layout().numbers().stream().map(this::spawnClient).toList();
    placement.placed().thenRun(() -> isPlaced = true);
    placement.clusterVerified().thenRun(this::releaseHeld);
    placement
        .refused()
        .thenAccept(reason -> {
          refusal = reason;
          releaseHeld();
        });
  }

  private ActorRef<WriterClient.Message> spawnClient(int number) {
    var transport = new WriterLink(system, placement, number, writers, projections);
    return system.systemActorOf(
        WriterClient.create(setupOf(number), transport, layout().count()),
        MailboxLookup.nameInGroup("raft-event-client", Placement.groupName(number)),
        RaftDispatchers.PEERS);
  }

  private ClientSetup setupOf(int number) {
    var name = Placement.groupName(number);
    return new ClientSetup(
        name,
        () -> mayUseGroups() ? placement.peers(number) : List.of(),
        raft,
        new GroupPeers(system, name, new TreeSet<>()),
        ask::nanoTime,
        // Seed the random generator with the node's Pekko Cluster uid, if it has one. The uid
        // differs between nodes, but is reproducible in tests that simulate the cluster.
        new SplittableRandom(placement.incarnation().map(NodeIncarnation::uid).orElse(0L)));
  }

  /**
   * Returns true if the clients may send requests to the event groups. This requires a committed
   * placement table, because until then nothing has confirmed the configured number of groups.
   *
   * <p>This method also returns false while the Pekko Cluster is unverified, because {@link #held}
   * does not catch every request. A request that arrives before this node has the placement table
   * is not held. It goes directly to its {@link WriterClient}, and waits there until this method
   * returns true or the request times out.
   */
  private boolean mayUseGroups() {
    return isPlaced && !placement.isInUnverifiedCluster();
  }

  @Override
  public GroupLayout layout() {
    return placement.layout();
  }

  @Override
  public boolean canFenceAppends() {
    return placement.formatVersion() >= FormatVersions.OF_0_5_0;
  }

  @Override
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    if (refusal != null) {
      return CompletableFuture.failedStage(refusal);
    }
    var result = new CompletableFuture<R>();
    var group = layout().numberOfSlice(request.slice());
    var callback =
        ask.<R>expect(
            timeout.plus(TIMEOUT_MARGIN),
            Runnable::run,
            (value, failure) -> {
              if (failure == null && answered.get(group) == 0) {
                answered.set(group, 1);
              }
              LocalAsk.completing(result)
                  .accept(
                      value,
                      failure instanceof TimeoutException
                          ? new OutcomeUnknown(failure.getMessage())
                          : failure);
            });
    var call = new StoreRequest<>(request, ask.nanoTime(), timeout, callback);
    if (mayHold && hold(call)) {
      result.whenComplete((value, failure) -> forget(call));
    } else {
      route(call);
    }
    return result;
  }

  @Override
  public <R> CompletionStage<Optional<R>> readLocalReplica(
      EventRequest<R> request, Function<ReadHandle, Optional<R>> reader) {
    var group = Placement.groupName(layout().numberOfSlice(request.slice()));
    return localReads.read(group, request.workload(), reader);
  }

  @Override
  public CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout) {
    return projections.holds(this, mayBeStale, timeout);
  }

  /** Returns the names of the groups that have answered this node since it started. */
  public List<String> usedGroups() {
    return layout().numbers().stream()
        .filter(it -> answered.get(it) == 1)
        .map(Placement::groupName)
        .toList();
  }

  private synchronized boolean hold(StoreRequest<?> call) {
    var holds = mayHold && (!held.isEmpty() || placement.isInUnverifiedCluster());
    if (holds) {
      held.add(call);
    }
    return holds;
  }

  private synchronized void forget(StoreRequest<?> call) {
    held.remove(call);
  }

  private synchronized void releaseHeld() {
    while (!held.isEmpty()) {
      var call = held.iterator().next();
      held.remove(call);
      route(call);
    }
    mayHold = false;
  }

  private void route(StoreRequest<?> call) {
    if (refusal != null) {
      call.complete(null, refusal);
    } else {
      clients.get(layout().numberOfSlice(call.request.slice())).tell(call);
    }
  }
}
