package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.pekko.Mailboxes;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.group.GroupPeers;
import io.pekkoraft.internal.group.client.ClientSetup;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.NodeIncarnation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/** Passes each request of this node to the {@link WriterClient} of its group. */
public final class EventRouter implements EventClient {
  /** A {@link WriterClient} ends each request in time, unless the actor system terminates. */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);

  private final Ask ask;
  private final Placement placement;
  private final List<ActorRef<WriterClient.Message>> clients = new ArrayList<>();
  private volatile boolean isPlaced;
  private volatile @Nullable Throwable refusal;

  /**
   * @param writers those of this node, by the numbers of their groups
   */
  public EventRouter(
      ActorSystem<?> system, Placement placement, PeerSettings raft, List<EventWriter> writers) {
    this.ask = Ask.in(system);
    this.placement = placement;
    placement.placed().thenRun(() -> isPlaced = true);
    placement.refused().thenAccept(reason -> refusal = reason);
    for (var group = 0; group < writers.size(); group++) {
      var transport = new WriterLink(system, placement, writers.get(group));
      clients.add(
          system.systemActorOf(
              WriterClient.create(setupOf(system, group, raft), transport, writers.size()),
              Mailboxes.nameInGroup("raft-event-client", Placement.groupName(group)),
              RaftDispatchers.PEERS));
    }
  }

  private ClientSetup setupOf(ActorSystem<?> system, int group, PeerSettings raft) {
    var name = Placement.groupName(group);
    return new ClientSetup(
        name,
        () -> peersOf(group),
        raft,
        new GroupPeers(system, name, new TreeSet<>()),
        ask::nanoTime,
        // Differs between nodes, and is the same in each run of a simulation.
        new SplittableRandom(placement.incarnation().map(NodeIncarnation::uid).orElse(0L)));
  }

  /** Until the groups are placed, this node may be configured for another number of them. */
  private List<PeerId> peersOf(int group) {
    return isPlaced ? placement.peers(group) : List.of();
  }

  @Override
  public int groupCount() {
    return clients.size();
  }

  @Override
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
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
    clients
        .get(Slices.groupOfSlice(request.slice(), clients.size()))
        .tell(new Call<>(request, ask.nanoTime(), timeout, callback));
    return result;
  }
}
