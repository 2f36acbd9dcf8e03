package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.raft.rules.diagnosis.Diagnosis;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The readers of one replica, and the run of its peer that they currently read from. */
final class Replica implements ReplicaStore {
  private final String name;
  private final NodeStore.Environment environment;

  /** The batch for which each reader waits. Guarded by {@code this}. */
  private final Map<CompletableFuture<Long>, Long> waiting = new LinkedHashMap<>();

  private volatile Optional<ReplicaBinding> attachment = Optional.empty();
  private volatile long lastStored;

  Replica(String name, NodeStore.Environment environment) {
    this.name = name;
    this.environment = environment;
  }

  String name() {
    return name;
  }

  Optional<ReplicaBinding> attachment() {
    return attachment;
  }

  ReplicaBinding attach(Database database, IncomingCopies incomingCopies) {
    var created = new ReplicaBinding(this, database, environment, incomingCopies);
    lastStored = 0; // A store that was opened again has lost its unflushed batches.
    attachment = Optional.of(created);
    return created;
  }

  @Override
  public <T> CompletionStage<T> read(
      Workload workload, long minBatch, Function<StoreView, T> reader) {
    var result = new CompletableFuture<T>();
    environment
        .readers()
        .apply(workload)
        .execute(
            () -> {
              T value;
              try (var view = binding().view(lastStored < minBatch)) {
                if (view.lastBatch() < minBatch) {
                  throw new StoreException(
                      "Replica "
                          + name
                          + " has applied batch "
                          + view.lastBatch()
                          + ", but not yet batch "
                          + minBatch
                          + ". Try again shortly.");
                }
                value = reader.apply(view);
              } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
                return;
              }
              result.complete(value);
            });
    return result;
  }

  /**
   * @throws StoreException if the replica does not run on this node
   */
  ReplicaBinding binding() {
    return attachment.orElseThrow(this::absent);
  }

  private StoreException absent() {
    return new StoreException("Replica " + name + " does not run on this node.");
  }

  @Override
  public synchronized CompletableFuture<Long> whenStored(long batch) {
    if (lastStored >= batch) {
      return CompletableFuture.completedFuture(lastStored);
    }
    var result = new CompletableFuture<Long>();
    waiting.put(result, batch);
    result.whenComplete((stored, failure) -> forget(result));
    return result;
  }

  private synchronized void forget(CompletableFuture<Long> result) {
    waiting.remove(result);
  }

  long lastStored() {
    return lastStored;
  }

  /** Called when new views include {@code batch}. */
  void stored(long batch) {
    lastStored = batch;
    for (var result : takeWaitingThrough(batch)) {
      // The callbacks of readers must not delay the next write.
      environment.readers().apply(Workload.QUERY).execute(() -> result.complete(batch));
    }
  }

  /** Called when the data is erased or the store is closed. */
  void detach() {
    attachment = Optional.empty();
    lastStored = 0;
    takeWaitingThrough(Long.MAX_VALUE).forEach(result -> result.completeExceptionally(absent()));
  }

  private synchronized List<CompletableFuture<Long>> takeWaitingThrough(long batch) {
    if (waiting.isEmpty()) {
      return List.of();
    }
    var due = waiting.keySet().stream().filter(result -> waiting.get(result) <= batch).toList();
    due.forEach(waiting::remove);
    return due;
  }

  @Override
  public Optional<String> writeRefusal() {
    return attachment
        .map(ReplicaBinding::fullVoters)
        .filter(full -> !full.isEmpty())
        .map(full -> Diagnosis.writesRefused(PeerId.sorted(full)))
        .map(problem -> "Replica " + name + " " + problem.description());
  }

  @Override
  public void markDamaged(String problem) {
    // If this fails, the store has already failed, and its peers report that.
    attachment.ifPresent(
        binding ->
            CompletableFuture.runAsync(
                () -> binding.markDamaged(problem), environment.readers().apply(Workload.WRITE)));
  }
}
