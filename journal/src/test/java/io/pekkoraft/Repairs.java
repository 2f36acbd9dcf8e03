package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.repair.CleanupRun;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.EventReplacement;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.client.StoredValues;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Lets a test perform the operations of the commands {@code ctl cleanup} and {@code ctl
 * replace-event} directly on a node, without going through HTTP.
 */
public final class Repairs {
  private final ActorSystem<?> system;
  private final Executor callbacks;
  private final PayloadCodec codec;
  private final EntityChanges changes;

  public Repairs(ActorSystem<?> system) {
    var timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.system = system;
    this.callbacks = RaftDispatchers.clients(system);
    this.codec = new PayloadCodec(system);
    this.changes = new EntityChanges(JournalNode.get(system).client(), timeout, Namespace.DEFAULT);
  }

  public CompletionStage<RepairReport> preview(CleanupScope cleanup) {
    return CompletableFuture.supplyAsync(
        () -> CleanupRun.previewAll(runOf(cleanup)::preview), callbacks);
  }

  public CompletionStage<RepairReport> cleanUp(CleanupScope cleanup, RepairReport preview) {
    return CompletableFuture.supplyAsync(
        () -> CleanupRun.applyAll(preview, runOf(cleanup)::apply), callbacks);
  }

  private CleanupRun runOf(CleanupScope cleanup) {
    return new CleanupRun(
        system, cleanup, changes, JournalNode.get(system).store().removalGuard()::requireUnused);
  }

  public CompletionStage<RepairReport> replaceEvent(
      StoredEvent old, Object event, RepairOption... options) {
    var hash = StoredValues.payloadOf(old).sha256();
    var chosen = Set.copyOf(List.of(options));
    return codec
        .encodeAsync(event)
        .thenApplyAsync(
            payload -> {
              var report =
                  new EventReplacement(
                          old.persistenceId(),
                          old.sequenceNr(),
                          old.offset(),
                          hash,
                          stored -> payload,
                          chosen)
                      .run(system, changes, /* isPreview= */ false);
              var refused = report.with(RepairReport.Status.REFUSED);
              if (!refused.isEmpty()) {
                throw new IllegalStateException(
                    old.persistenceId()
                        + " is unchanged. "
                        + String.join(" ", refused.get(0).risks()));
              }
              return report;
            },
            callbacks);
  }
}
