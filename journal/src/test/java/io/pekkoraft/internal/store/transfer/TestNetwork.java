package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.transfer.CheckpointService.Endpoint;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.Address;

/**
 * Connects the {@link CheckpointService}s of the nodes in a test, which exchange the files for
 * copies of replicas. The network serializes their messages, counts the transferred bytes and
 * checkpoints, and lets a test modify replies.
 */
public final class TestNetwork {
  private final Map<String, Function<byte[], CompletionStage<?>>> handlers = new HashMap<>();
  private final Set<String> checkpoints = new HashSet<>();
  private UnaryOperator<Object> change = UnaryOperator.identity();
  private long fileBytes;

  /** Takes a request to a peer's node, which computes the answer, and brings that back. */
  interface Link {
    <R> CompletableFuture<R> carry(
        PeerId to, Supplier<CompletableFuture<R>> answer, Duration timeout);
  }

  static Optional<Address> nodeOf(PeerId peer) {
    return Optional.of(new Address("pekko", peer.value()));
  }

  CheckpointService.Network join(PeerId peer, Link link) {
    return new CheckpointService.Network() {
      @Override
      public <Q, R> Endpoint<Q, R> serve(
          String name, Class<Q> request, Class<R> reply, Function<Q, CompletionStage<R>> handler) {
        handlers.put(
            peer + name, bytes -> handler.apply(RaftCbor.read(Bytes.wrap(bytes), request)));
        return (node, content, timeout) -> {
          var to = PeerId.of(node.orElseThrow().system());
          return link.carry(to, () -> answer(to + name, content, reply), timeout);
        };
      }
    };
  }

  private <R> CompletableFuture<R> answer(String handler, Object request, Class<R> type) {
    return handlers
        .get(handler)
        .apply(RaftCbor.write(request))
        .thenApply(reply -> RaftCbor.read(Bytes.wrap(RaftCbor.write(reply)), type))
        .thenApply(reply -> type.cast(change.apply(count(reply))))
        .toCompletableFuture();
  }

  private Object count(Object reply) {
    if (reply instanceof byte[] piece) {
      fileBytes += piece.length;
    } else if (reply instanceof Checkpoint manifest) {
      checkpoints.add(manifest.peer() + "/" + manifest.id());
    }
    return reply;
  }

  /** How many bytes of files the holders have sent. */
  public long fileBytes() {
    return fileBytes;
  }

  /** How many different checkpoints were opened. */
  public int checkpoints() {
    return checkpoints.size();
  }

  /** Changes the next reply of a type on its way. */
  public <R> void changeNext(Class<R> type, UnaryOperator<R> how) {
    change =
        reply -> {
          if (!type.isInstance(reply)) {
            return reply;
          }
          change = UnaryOperator.identity();
          return how.apply(type.cast(reply));
        };
  }

  /** Flips a bit in the next piece of a file. */
  public void flipNextPiece() {
    changeNext(
        byte[].class,
        piece -> {
          piece[piece.length / 2] ^= 1;
          return piece;
        });
  }
}
