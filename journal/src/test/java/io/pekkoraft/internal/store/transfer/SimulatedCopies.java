package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.testkit.PeerProcess;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs the production code that copies replicas between nodes within the simulation of a single
 * Raft group. The processes of that simulation have no node transport, so this class carries the
 * requests and replies between them.
 */
public final class SimulatedCopies {
  private final TestNetwork network = new TestNetwork();
  private final Map<PeerId, PeerProcess> processes = new TreeMap<>();

  /** Call it at each start of a process. */
  public void start(PeerProcess process) {
    processes.put(process.peer(), process);
    var system = process.system();
    var store = NodeStore.get(system);
    var link =
        new TestNetwork.Link() {
          @Override
          public <R> CompletableFuture<R> carry(
              PeerId to, Supplier<CompletableFuture<R>> answer, Duration timeout) {
            return SystemClock.of(system).orTimeout(call(process, to, answer), timeout);
          }
        };
    var service =
        new CheckpointService(system, network.join(process.peer(), link), Optional.of(store));
    ReplicaCopyQueue.start(system, store, service, TestNetwork::nodeOf);
  }

  private <R> CompletableFuture<R> call(
      PeerProcess from, PeerId to, Supplier<CompletableFuture<R>> answer) {
    var holder = processes.get(to);
    if (holder == null || !holder.isAlive()) {
      return CompletableFuture.failedFuture(new IllegalStateException("no connection to " + to));
    }
    var result = new CompletableFuture<R>();
    Runnable handle =
        () ->
            answer
                .get()
                .whenComplete((reply, failure) ->
                    holder.send(from, true, () -> complete(result, reply, failure)));
    from.send(holder, true, handle);
    return result;
  }

  private static <R> void complete(CompletableFuture<R> result, R reply, Throwable failure) {
    if (failure == null) {
      result.complete(reply);
    } else {
      result.completeExceptionally(failure);
    }
  }

  public TestNetwork network() {
    return network;
  }
}
