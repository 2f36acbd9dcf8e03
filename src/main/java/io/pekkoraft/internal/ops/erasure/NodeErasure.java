package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.JobActor;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Progress;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.scrub.Scrub;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Makes deleted data leave the files of this node within {@code erase-within}, as the right to
 * erasure of the GDPR requires.
 *
 * <p>Deleting an event only hides it. Its bytes stay in the Raft log and in RocksDB's files until
 * these happen to be rewritten, which in an idle store is never. Rewriting them after each deletion
 * would cost too much. So each replica durably notes the time of its oldest deletion, and one
 * {@link ErasurePass} rewrites the files for all deletions since then. {@link ErasureJob} decides
 * when.
 *
 * <p>There is no coordinator. Each node learns of deletions through replication, so a node that was
 * down erases after it has returned. Backups and the archive are not erased. Thread-safe.
 */
public final class NodeErasure implements Extension {
  private static final ExtensionKey<NodeErasure> ID = new ExtensionKey<>(NodeErasure::new);

  private final ActorSystem<?> system;
  private final ErasureSchedule schedule;
  private volatile Optional<Started> started = Optional.empty();

  private record Started(ErasureJob job, JobActor<ErasureJob> actor) {}

  private NodeErasure(ActorSystem<?> system) {
    this.system = system;
    this.schedule = ErasureSchedule.of(system.settings().config());
  }

  /**
   * @throws IllegalArgumentException if the deadline is invalid
   */
  public static NodeErasure get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Call it once, on a node whose event store has files. */
  public void start(
      NodeStore store, EventClient client, Scrub scrub, CheckpointService checkpoints) {
    var node = new ErasingNode(system, store, client, scrub, checkpoints, schedule, this::wake);
    var job = new ErasureJob(node);
    started = Optional.of(new Started(job, new JobActor<>(system, "raft-erasure", job)));
  }

  private void wake() {
    started.ifPresent(it -> it.actor().wake());
  }

  /** How long a deletion waits for projections. */
  public Duration maxHold() {
    return schedule.eraseWithin().dividedBy(2);
  }

  /** The time since this node has missed the deadline; zero if it has not. Does not block. */
  public Duration overdue() {
    return started.map(it -> it.job().overdue()).orElse(Duration.ZERO);
  }

  /** Asks for a pass that begins after the first call with this id, and after the wait. */
  CompletionStage<Progress> request(String id, ProjectionWait projections) {
    return ask(job -> job.request(id, projections));
  }

  CompletionStage<Progress> progress(String id) {
    return ask(job -> job.progress(id));
  }

  private CompletionStage<Progress> ask(Function<ErasureJob, Progress> question) {
    var progress = started.orElseThrow().actor().call(question);
    wake(); // So only a request that an operator follows is checked often.
    return progress;
  }
}
