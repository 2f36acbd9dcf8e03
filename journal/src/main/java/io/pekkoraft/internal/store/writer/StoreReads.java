package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import io.pekkoraft.internal.store.schema.RequestRules;
import io.pekkoraft.internal.store.schema.RequestRules.Decided;
import io.pekkoraft.internal.store.schema.SubscribedPages;
import io.pekkoraft.internal.store.writer.WriterMessage.PagesRead;
import io.pekkoraft.internal.store.writer.WriterMessage.ReadFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.StoreRead;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Decides the requests of a {@link WriterSession} that need stored data. To decide a request means
 * to read the data that it needs and to check the request against that data. The resulting
 * <em>decision</em> lets the writer (the actor that executes a group's requests on the leader's
 * node) complete the request without reading from disk.
 *
 * <p>Reading may block, so the work runs on the store's reader threads, and the decisions return to
 * the actor as messages. Each {@link Workload} (class of request) has its own queue.
 *
 * <p>A decision about a persistence id stays valid while it is on its way back, because {@link
 * JobQueue} starts no other request for that id in the meantime.
 */
final class StoreReads {
  private static final int MAX_JOBS_PER_READ = 32;

  private final LocalReplica replica;
  private final WriterMailbox mailbox;
  private final WriterSession session;
  private final ProjectionDecider projections;
  private final boolean isOnlyGroup;
  private final Map<Workload, BatchingStage<WriterRequest>> stages;

  StoreReads(
      WriterSetup setup, LocalReplica replica, WriterMailbox mailbox, WriterSession session) {
    this.replica = replica;
    this.mailbox = mailbox;
    this.session = session;
    this.projections = setup.projections();
    this.isOnlyGroup = setup.groups() == 1;
    this.stages =
        Workload.each(workload ->
            new BatchingStage<>(
                Math.max(
                    BatchingStage.MIN_IN_FLIGHT,
                    workload.readerThreads(setup.cores()) / setup.groups())));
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
        handle ->
            RequestRules.decideSome(
                jobs.stream().map(job -> job.request).toList(),
                handle,
                projections,
                isOnlyGroup,
                index -> jobs.get(index).reservation),
        mailbox.<List<Decided>>pipe(
            decided -> new StoreRead(session, jobs, decided),
            cause -> new ReadFailed(session, cause)));
  }

  /**
   * Passes the decisions of a completed read to {@code onDecided}, unless {@link #drain} has
   * removed its requests in the meantime. A read stops early once it has read many bytes, so any
   * requests that it left undecided are queued again.
   */
  void finish(StoreRead read, BiConsumer<WriterRequest, Decided> onDecided) {
    var jobs = read.requests();
    var decided = read.decided();
    var stage = stages.get(jobs.get(0).workload);
    if (stage.finish(jobs)) {
      stage.waiting.addAll(jobs.subList(decided.size(), jobs.size()));
      for (var i = 0; i < decided.size(); i++) {
        onDecided.accept(jobs.get(i), decided.get(i));
      }
    }
  }

  /**
   * Reads the new query results, such as events, for the reply to a <em>watch</em>. A watch asks
   * the writer how far the writes of its Raft group have advanced. A node uses a watch for each
   * group as the long poll of all its live queries, and the watch's subscriptions state what the
   * subscribed queries read.
   *
   * <p>This read bypasses the queues of this class, in which the group's other queries wait. The
   * number of these reads in a group is still limited, because each node has only one watch with
   * subscriptions.
   */
  void readPages(WriterRequest job, Watch watch, GroupProgress progress) {
    replica.read(
        job.workload,
        progress.lastBatch(),
        handle -> SubscribedPages.addTo(progress, watch.subscriptions(), handle),
        mailbox.<GroupProgress>pipe(
            reply -> new PagesRead(session, job, reply), cause -> new ReadFailed(session, cause)));
  }

  void drain(Consumer<WriterRequest> action) {
    stages.values().forEach(stage -> stage.drain(action));
  }
}
