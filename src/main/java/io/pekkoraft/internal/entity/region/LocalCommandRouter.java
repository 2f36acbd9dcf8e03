package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * The router for groups whose peers all run in this actor system. It knows no other nodes.
 *
 * @param onStart called by {@link #start}
 */
record LocalCommandRouter(Runnable onStart) implements CommandRouter {
  @Override
  public void start(ActorRef<EntityRegion.Message> region) {
    onStart.run();
  }

  @Override
  public List<PeerId> peers(int group) {
    return List.of();
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return false;
  }

  @Override
  public boolean hasCapacity(PeerId peer) {
    return false;
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery) {
    return Optional.empty();
  }
}
