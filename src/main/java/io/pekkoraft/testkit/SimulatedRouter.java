package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.entity.region.CommandDelivery;
import io.pekkoraft.internal.entity.region.CommandRouter;
import io.pekkoraft.internal.entity.region.CommandStream;
import io.pekkoraft.internal.entity.region.DeliveryListener;
import io.pekkoraft.internal.entity.region.EntityRegion;
import io.pekkoraft.internal.entity.region.GroupProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.pattern.StatusReply;

/** Starts the entity region of a process, and carries its commands over the simulated network. */
final class SimulatedRouter implements CommandRouter {
  private static final Duration CRASH_CHECK_INTERVAL = Duration.ofMillis(300);

  /** So few that commands often wait for the send queue. */
  private static final int MAX_IN_FLIGHT = 8;

  private final Cluster cluster;
  private final PeerProcess process;
  private final Map<PeerId, SimulatedRouter> routers;
  private final ActorRef<EntityRegion.Message> region;
  private int inFlight;

  /**
   * @param routers the router in the latest process of each peer
   */
  SimulatedRouter(
      Cluster cluster,
      PeerProcess process,
      Map<PeerId, SimulatedRouter> routers,
      GroupLayout layout,
      IntFunction<ActorRef<GroupProcessor.Message>> processors) {
    this.cluster = cluster;
    this.process = process;
    this.routers = routers;
    this.region =
        process
            .system()
            .systemActorOf(
                EntityRegion.create(Processes.GROUP_PREFIX, processors, this, delivery -> true),
                "region",
                Props.empty());
    region.tell(new EntityRegion.Serve(layout));
  }

  PeerProcess process() {
    return process;
  }

  void route(CommandDelivery delivery) {
    process.run(() -> region.tell(new EntityRegion.Route(delivery)));
  }

  @Override
  public void start(ActorRef<EntityRegion.Message> started) {}

  @Override
  public List<PeerId> peers(int group) {
    return List.copyOf(cluster.peers());
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return !peer.equals(process.peer()) && cluster.isRunning(peer) && routers.containsKey(peer);
  }

  @Override
  public boolean hasCapacity(PeerId peer) {
    return inFlight < MAX_IN_FLIGHT;
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery) {
    var timeout = delivery.remaining();
    if (timeout.isNegative() || !isReachable(leader)) {
      return Optional.empty();
    }
    inFlight++;
    var receiver = routers.get(leader);
    var reply = new CompletableFuture<StatusReply<byte[]>>();
    reply.whenComplete((status, failure) -> inFlight--);
    var listener =
        listener(status -> receiver.process.send(process, false, () -> reply.complete(status)));
    process.send(
        receiver.process,
        true,
        () -> {
          var received =
              CommandDelivery.of(
                  receiver.process::nanoTime,
                  delivery.persistenceId(),
                  delivery.command(),
                  listener,
                  timeout);
          receiver.region.tell(new EntityRegion.FromOtherNode(received, stream));
        });
    cluster.later(
        timeout, () -> process.run(() -> reply.completeExceptionally(new TimeoutException())));
    failOnCrash(receiver.process, reply);
    return Optional.of(reply);
  }

  private static DeliveryListener listener(Consumer<StatusReply<byte[]>> reply) {
    return new DeliveryListener() {
      @Override
      public void failed(Throwable reason) {
        reply.accept(StatusReply.error(reason));
      }

      @Override
      public void handled() {
        reply.accept(HANDLED);
      }
    };
  }

  private void failOnCrash(PeerProcess receiver, CompletableFuture<StatusReply<byte[]>> reply) {
    cluster.later(
        CRASH_CHECK_INTERVAL,
        () -> {
          if (!receiver.isAlive()) {
            process.run(
                () ->
                    reply.complete(
                        StatusReply.error(new OutcomeUnknown("The process has crashed."))));
          } else if (!reply.isDone()) {
            failOnCrash(receiver, reply);
          }
        });
  }
}
