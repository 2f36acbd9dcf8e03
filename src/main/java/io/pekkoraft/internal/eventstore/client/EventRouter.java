package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.pekko.Mailboxes;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.Regrouped;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.group.GroupPeers;
import io.pekkoraft.internal.group.client.ClientSetup;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.NodeIncarnation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/** Passes each request of this node to the {@link WriterClient} of its group. */
public final class EventRouter implements EventClient {
  /** A {@link WriterClient} ends each request in time, unless the actor system terminates. */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final Ask ask;
  private final Placement placement;
  private final PeerSettings raft;
  private final EventWriters writers;

  /** The clients of each layout that has not ended, by the indexes of its groups. */
  private volatile Map<GroupLayout, List<ActorRef<WriterClient.Message>>> clients = Map.of();

  private final Consumer<Call<?>> reroute = this::reroute;

  /** Makes the names unique: a guessed layout may have the same numbers as the true one. */
  private int spawnedClients;

  /** The calls that wait for {@link Placement#clusterVerified}, in order. Guarded by this. */
  private final Map<Call<?>, GroupLayout> held = new LinkedHashMap<>();

  private volatile boolean mayHold = true;
  private volatile GroupLayout layout;
  private volatile boolean isPlaced;
  private volatile @Nullable Throwable refusal;

  public EventRouter(
      ActorSystem<?> system, Placement placement, PeerSettings raft, EventWriters writers) {
    this.system = system;
    this.ask = Ask.in(system);
    this.placement = placement;
    this.raft = raft;
    this.writers = writers;
    placement.onGrouping(this::follow);
    placement.placed().thenRun(() -> isPlaced = true);
    placement.clusterVerified().thenRun(this::releaseHeld);
    placement
        .refused()
        .thenAccept(
            reason -> {
              refusal = reason;
              releaseHeld();
            });
  }

  /** The new layout is shown before the old one is taken away, so a request always finds one. */
  private void follow(Grouping grouping) {
    var before = clients;
    var next = new LinkedHashMap<>(before);
    grouping.layouts().stream()
        .filter(it -> !grouping.hasEnded(it))
        .forEach(it -> next.computeIfAbsent(it, this::spawnClients));
    clients = Map.copyOf(next);
    layout = grouping.layout();
    var ended = next.keySet().stream().filter(grouping::hasEnded).toList();
    ended.forEach(next::remove);
    clients = next;
    ended.forEach(it -> before.get(it).forEach(client -> client.tell(new WriterClient.Replaced())));
  }

  private List<ActorRef<WriterClient.Message>> spawnClients(GroupLayout of) {
    var spawned = new ArrayList<ActorRef<WriterClient.Message>>();
    for (var number : of.numbers()) {
      var transport = new WriterLink(system, placement, number, writers);
      spawned.add(
          system.systemActorOf(
              WriterClient.create(setupOf(of, number), transport, of.count()),
              Mailboxes.nameInGroup(
                  "raft-event-client-" + ++spawnedClients, Placement.groupName(number)),
              RaftDispatchers.PEERS));
    }
    return spawned;
  }

  private ClientSetup setupOf(GroupLayout of, int number) {
    var name = Placement.groupName(number);
    return new ClientSetup(
        name,
        // Until the groups are placed, the layout is a guess, and this number may have other
        // slices.
        () -> isPlaced && clients.containsKey(of) ? placement.peers(number) : List.of(),
        raft,
        new GroupPeers(system, name, new TreeSet<>()),
        ask::nanoTime,
        // Differs between nodes, and is the same in each run of a simulation.
        new SplittableRandom(placement.incarnation().map(NodeIncarnation::uid).orElse(0L)));
  }

  @Override
  public GroupLayout layout() {
    return layout;
  }

  @Override
  public <R> CompletionStage<R> ask(GroupLayout in, EventRequest<R> request, Duration timeout) {
    if (refusal != null) {
      return CompletableFuture.failedStage(refusal);
    }
    var result = new CompletableFuture<R>();
    var callback =
        ask.<R>expect(
            timeout.plus(TIMEOUT_MARGIN),
            Runnable::run,
            (value, failure) ->
                Ask.completing(result)
                    .accept(
                        value,
                        failure instanceof TimeoutException
                            ? new OutcomeUnknown(failure.getMessage())
                            : failure));
    var call = new Call<>(request, ask.nanoTime(), timeout, reroute, callback);
    if (mayHold && hold(in, call)) {
      result.whenComplete((value, failure) -> forget(call));
    } else {
      route(in, call);
    }
    return result;
  }

  private synchronized boolean hold(GroupLayout in, Call<?> call) {
    var holds = mayHold && (!held.isEmpty() || placement.isInUnverifiedCluster());
    if (holds) {
      held.put(call, in);
    }
    return holds;
  }

  private synchronized void forget(Call<?> call) {
    held.remove(call);
  }

  private synchronized void releaseHeld() {
    while (!held.isEmpty()) {
      var call = held.keySet().iterator().next();
      route(held.remove(call), call);
    }
    mayHold = false;
  }

  private void route(GroupLayout in, Call<?> call) {
    var ofLayout = clients.get(in);
    if (refusal != null) {
      call.complete(null, refusal);
    } else if (ofLayout == null) {
      reroute(call);
    } else {
      ofLayout.get(in.indexOf(in.numberOfSlice(call.request.slice()))).tell(call);
    }
  }

  /**
   * The result of a request to a whole group depends on its slices, so only its caller can go on.
   */
  private void reroute(Call<?> call) {
    if (call.request instanceof IdRequest) {
      route(layout, call);
    } else {
      call.complete(null, new Regrouped());
    }
  }
}
