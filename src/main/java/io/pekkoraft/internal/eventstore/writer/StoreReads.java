package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.schema.RequestRules;
import io.pekkoraft.internal.eventstore.schema.RequestRules.Decided;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Decides requests on the threads that read the store, with a queue for each {@link Workload}. */
final class StoreReads {
  private static final int MAX_JOBS_PER_READ = 32;

  private final LocalReplica replica;
  private final WriterHost host;
  private final BiConsumer<WriterRequest, Decided> onDecided;
  private final Consumer<Throwable> onFailure;
  private final Map<Workload, Stage<WriterRequest>> stages =
      Workload.each(workload -> new Stage<>());

  StoreReads(
      LocalReplica replica,
      WriterHost host,
      BiConsumer<WriterRequest, Decided> onDecided,
      Consumer<Throwable> onFailure) {
    this.replica = replica;
    this.host = host;
    this.onDecided = onDecided;
    this.onFailure = onFailure;
  }

  void add(WriterRequest job) {
    stages.get(job.workload).waiting.add(job);
  }

  void start(long minBatch) {
    Consumer<List<WriterRequest>> read = jobs -> read(minBatch, jobs);
    stages.values().forEach(stage -> stage.start(MAX_JOBS_PER_READ, read));
  }

  private void read(long minBatch, List<WriterRequest> jobs) {
    replica.read(
        jobs.get(0).workload,
        minBatch,
        view ->
            RequestRules.decideSome(
                jobs.stream().map(job -> job.request).toList(),
                view,
                index -> jobs.get(index).reservation),
        host.<List<Decided>>asTask((decided, failure) -> onRead(jobs, decided, failure)));
  }

  private void onRead(
      List<WriterRequest> jobs, @Nullable List<Decided> decided, @Nullable Throwable failure) {
    var stage = stages.get(jobs.get(0).workload);
    if (failure != null) {
      onFailure.accept(failure);
    } else if (stage.finish(jobs)) {
      stage.waiting.addAll(jobs.subList(decided.size(), jobs.size()));
      for (var i = 0; i < decided.size(); i++) {
        onDecided.accept(jobs.get(i), decided.get(i));
      }
    }
  }

  void drain(Consumer<WriterRequest> action) {
    stages.values().forEach(stage -> stage.drain(action));
  }
}
