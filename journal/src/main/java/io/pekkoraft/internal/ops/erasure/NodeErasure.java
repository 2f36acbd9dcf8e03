package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.JobActor;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Progress;
import io.pekkoraft.internal.recovery.standby.ReturnedData;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.scrub.Scrub;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Ensures that deleted data is removed from this node's files within the time {@code
 * pekko-raft.event-store.erase-within}, as the GDPR's right to erasure requires.
 *
 * <p>Deleting an event only hides it from readers. Its bytes remain in the Raft log and in
 * RocksDB's files until these happen to be rewritten, which may never happen in an idle store.
 * Rewriting the files after each deletion would be too expensive. Each replica therefore durably
 * records the time of its oldest deletion that has not been erased yet. A single {@link
 * ErasurePass} later rewrites the files for all deletions since that time. {@link ErasureJob}
 * decides when a pass runs.
 *
 * <p>There is no coordinator. Each node learns of deletions through replication, so a node that was
 * down erases the data after it has returned. Backups and the archive (the continuous backup) are
 * not erased. Thread-safe.
 */
public final class NodeErasure implements Extension {
  private static final ExtensionKey<NodeErasure> ID = new ExtensionKey<>(NodeErasure::new);

  private final ActorSystem<?> system;
  private final ErasureSchedule schedule;
  private volatile Optional<Started> started = Optional.empty();

  private volatile Optional<String> returnedData = Optional.empty();

  private record Started(ErasureJob job, JobActor<ErasureJob> actor) {}

  private NodeErasure(ActorSystem<?> system) {
    this.system = system;
    this.schedule = ErasureSchedule.of(system.settings().config());
  }

  /**
   * Returns the extension of the given actor system.
   *
   * @throws IllegalArgumentException if the setting {@code erase-within} is too short
   */
  public static NodeErasure get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Starts the background job that erases deleted data. Call this method once, and only on a node
   * whose event store keeps its data in files.
   */
  public void start(
      NodeStore store, EventClient client, Scrub scrub, CheckpointService checkpoints) {
    returnedData = readReturnedData();
    var node = new ErasingNode(system, store, client, scrub, checkpoints, schedule, this::wake);
    var job = new ErasureJob(node);
    started = Optional.of(new Started(job, new JobActor<>(system, "raft-erasure", job)));
  }

  private Optional<String> readReturnedData() {
    try {
      return ReturnedData.read(DataDirectory.of(system));
    } catch (IOException _) { // The status shows this text without a token, so it omits the path.
      return Optional.of("The file that describes this data is unreadable.");
    }
  }

  /** Returns the description of the {@link ReturnedData} on this node. Does not block. */
  public Optional<String> returnedData() {
    return returnedData;
  }

  /** Ends the report of the {@link ReturnedData}, because the operator has removed that data. */
  CompletionStage<Void> forgetReturnedData() {
    if (returnedData.isEmpty()) {
      return CompletableFuture.completedStage(null);
    }
    return CompletableFuture.runAsync(
        () -> {
          try {
            ReturnedData.delete(DataDirectory.of(system));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          returnedData = Optional.empty();
        },
        RaftDispatchers.blocking(system));
  }

  private void wake() {
    started.ifPresent(it -> it.actor().wake());
  }

  /**
   * Returns the normal limit on the time for which deleted events are retained for projections that
   * have not processed them yet. This is half of {@code erase-within}, which leaves the other half
   * for rewriting the files.
   */
  public Duration maxHold() {
    return schedule.eraseWithin().dividedBy(2);
  }

  /**
   * Returns how long ago this node missed the deadline for erasing deleted data, or zero if no
   * erasure is currently overdue. This method does not block.
   */
  public Duration overdue() {
    return started.map(it -> it.job().overdue()).orElse(Duration.ZERO);
  }

  /**
   * Returns the views that keep a requested erasure waiting until an operator repairs them; see
   * {@link RemainingRows}. This method does not block.
   */
  public List<String> awaitedViews() {
    return started.map(it -> it.job().awaitedViews()).orElse(List.of());
  }

  /**
   * Requests an erasure on this node, and returns its current progress. The request is served by a
   * pass that starts after the first call with this id. Further calls with the same id normally
   * only return the progress.
   *
   * @param projections what the request must wait for before its pass starts, such as projections
   *     that have not processed the deleted data yet
   */
  CompletionStage<Progress> request(String id, ProjectionWait projections) {
    return ask(job -> job.request(id, projections));
  }

  CompletionStage<Progress> progress(String id) {
    return ask(job -> job.progress(id));
  }

  private CompletionStage<Progress> ask(Function<ErasureJob, Progress> question) {
    var progress = started.orElseThrow().actor().call(question);
    // Wake the job, so that it checks the request again now. The request is thus checked frequently
    // while a caller is polling its progress, without a short timer in the job.
    wake();
    return progress;
  }
}
