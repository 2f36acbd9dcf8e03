package io.pekkoraft.internal.sharding;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.sharding.placement.ClusterPlacement.TypePlacement;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.request.NodeService;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * Routes commands between the nodes of a cluster, as requests to a {@link NodeService}. Each node
 * registers one such service for each entity type. The service's reply tells the sending {@link
 * EntityRegion} only whether the command was handled; the entity's reply goes directly to the
 * command's {@code replyTo}.
 */
public final class ClusterCommandRouter implements CommandRouter, NodeService {
  private static final String SERVICE_PREFIX = "raft-region/";

  private final RaftNode node;
  private final TypePlacement placement;
  private final CommandEnvelopeCodec envelopeCodec;
  private final String service;
  private volatile ActorRef<EntityRegion.Message> region;

  public ClusterCommandRouter(ActorSystem<?> system, String type, TypePlacement placement) {
    this.node = RaftNode.get(system);
    this.placement = placement;
    this.envelopeCodec = new CommandEnvelopeCodec((ExtendedActorSystem) system.classicSystem());
    this.service = SERVICE_PREFIX + type;
  }

  @Override
  public void start(ActorRef<EntityRegion.Message> region) {
    this.region = region;
    node.serve(service, this);
    placement.placed().thenRun(() -> region.tell(new EntityRegion.Started(Optional.empty())));
    placement.begin();
  }

  @Override
  public boolean spansNodes() {
    return true;
  }

  @Override
  public List<PeerId> peers(int group) {
    return placement.peers(group);
  }

  @Override
  public Optional<CompletionStage<StatusReply<PeerId>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery) {
    var timeout = delivery.remaining();
    var leaderNode = reachableNodeOf(leader);
    if (leaderNode.isEmpty() || timeout.isNegative() || timeout.isZero()) {
      return Optional.empty();
    }
    byte[] content;
    try {
      content = envelopeCodec.encode(stream, delivery.entityId(), delivery.command());
    } catch (RuntimeException e) {
      return notSerializable(
          "A command to entity " + delivery.entityId() + " can't be serialized",
          e,
          "Make it a record that implements CborSerializable, or bind a serializer to its class.");
    }
    return Optional.of(
        node.call(leaderNode.get(), service, content, timeout)
            .thenApply(ClusterCommandRouter::status));
  }

  private Optional<Address> reachableNodeOf(PeerId peer) {
    return placement
        .nodeOf(peer)
        .filter(address -> !address.equals(node.address()))
        .filter(address -> node.uidOf(address).isPresent());
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return reachableNodeOf(peer).isPresent();
  }

  @Override
  public boolean hasCapacity(PeerId peer) {
    return placement.nodeOf(peer).filter(node::hasCapacity).isPresent();
  }

  @SuppressWarnings("unchecked") // The service replies with this type.
  private static StatusReply<PeerId> status(Object reply) {
    return (StatusReply<PeerId>) reply;
  }

  private static Optional<CompletionStage<StatusReply<PeerId>>> notSerializable(
      String problem, RuntimeException cause, String advice) {
    var refusal =
        new CommandRefused(
            CommandRefused.Reason.NOT_SERIALIZABLE,
            problem + " (" + cause.getMessage() + "). " + advice,
            cause);
    return Optional.of(CompletableFuture.completedStage(StatusReply.error(refusal)));
  }

  @Override
  public Optional<CompletionStage<StatusReply<PeerId>>> call(byte[] content, Duration timeout) {
    CommandEnvelopeCodec.CommandEnvelope envelope;
    try {
      envelope = envelopeCodec.decode(content);
    } catch (RuntimeException e) {
      return notSerializable(
          "Node " + node.address() + " can't deserialize a command",
          e,
          "Run the same version of the application on all nodes.");
    }
    var outcome = new CompletableFuture<StatusReply<PeerId>>();
    region.tell(
        new EntityRegion.FromOtherNode(
            CommandDelivery.of(envelope.entityId(), envelope.command(), listener(outcome), timeout),
            envelope.stream()));
    return Optional.of(outcome);
  }

  private DeliveryListener listener(CompletableFuture<StatusReply<PeerId>> outcome) {
    return new DeliveryListener() {
      @Override
      public void failed(Throwable reason) {
        outcome.complete(StatusReply.error(EntityRegion.asRaftException(reason)));
      }

      @Override
      public void handled() {
        outcome.complete(StatusReply.success(placement.self()));
      }
    };
  }
}
