package io.pekkoraft.internal.store.writer;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.replica.ReplicaStore;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * The production implementation of {@link LocalReplica}, which serves the writer (the actor that
 * executes a group's requests on the leader's node). This class passes proposals to the local
 * peer's actor, and asks that actor for the {@link Fence} (the in-memory state of the group's state
 * machine). It reads the stored data directly from the peer's replica in the {@link NodeStore}.
 */
final class PeerReplica implements LocalReplica {
  private final PeerRegistry registry;
  private final LocalAsk ask;
  private final ReplicaStore store;
  private final String group;
  private final PeerId peer;
  private final Duration timeout;

  PeerReplica(ActorSystem<?> system, String group, PeerId peer, Duration timeout) {
    this.registry = PeerRegistry.get(system);
    this.ask = LocalAsk.in(system);
    this.store = NodeStore.get(system).replica(group, peer);

    this.group = group;
    this.peer = peer;
    this.timeout = timeout;
  }

  @Override
  public void propose(
      Command<Fence> command, BiConsumer<@Nullable Fence, @Nullable Throwable> callback) {
    send(replyTo -> new Propose<>(command, replyTo), callback);
  }

  @Override
  public void readFence(BiConsumer<@Nullable Fence, @Nullable Throwable> callback) {
    send(replyTo -> new Read<>(new ReplicaCommand.ReadFence(), replyTo), callback);
  }

  private void send(
      Function<ActorRef<StatusReply<Fence>>, Request<Fence>> request,
      BiConsumer<@Nullable Fence, @Nullable Throwable> callback) {
    var isRunning =
        registry.ask(
            group,
            peer,
            request,
            ask.deadlineAfter(timeout),
            Runnable::run,
            (reply, failure) -> {
              if (failure == null && reply.isSuccess()) {
                callback.accept(reply.getValue(), null);
              } else {
                callback.accept(null, failure == null ? reply.getError() : failure);
              }
            });
    if (!isRunning) {
      callback.accept(null, new NotLeader(Optional.empty()));
    }
  }

  @Override
  public <T> void read(
      Workload workload,
      long minBatch,
      Function<ReadHandle, T> reader,
      BiConsumer<@Nullable T, @Nullable Throwable> callback) {
    store.read(workload, minBatch, reader::apply).whenComplete(callback);
  }

  @Override
  public Optional<String> writeRefusal() {
    return store.writeRefusal();
  }

  @Override
  public Optional<String> whyClosed() {
    return registry.gate().refusal();
  }

  @Override
  public boolean isRunning() {
    return registry.find(group, peer).isPresent();
  }

  @Override
  public void markDamaged(String problem) {
    store.markDamaged(problem);
  }
}
