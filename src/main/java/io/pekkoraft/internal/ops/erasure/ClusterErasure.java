package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureReport;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.NodeProgress;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Progress;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.State;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * Serves an operator's request to erase now, as from {@code pekko-raft ctl erase}. It passes the
 * request to the {@link NodeErasure} of each node that has a data directory, and collects their
 * progress. A node that is down or lost is reported as not erased, because its disk may still have
 * the data. Any node can be asked for the progress.
 *
 * <p>A standby has the deleted data in its files too, and learns only from the archive. So the
 * erasure is complete only when it is also noted there. Thread-safe.
 */
public final class ClusterErasure {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Progress SILENT = Progress.absent("It does not answer.");
  private static final Progress LOST =
      Progress.absent(
          "It is lost. Wipe its disk; it is named here until other nodes have its replicas.");

  private final Placement placement;
  private final Optional<NodeErasure> own;
  private final Optional<ArchiveNode> archive;
  private final SystemClock clock;

  /** The notes for the archive whose result has not been reported yet, by the request's id. */
  private final Map<String, CompletableFuture<Void>> notes = new ConcurrentHashMap<>();

  private final TypedService<Call, Progress> service;

  private record Call(String id, boolean begins, Optional<String> entity, boolean isForced) {
    static Call of(ErasureRequest request, boolean begins) {
      var namespace = request.namespace().map(Namespace::named).orElse(Namespace.DEFAULT);
      return new Call(
          request.id().toString(),
          begins,
          request.entity().map(namespace::qualify),
          request.force());
    }
  }

  /**
   * @param own empty if this node has no files
   * @param archive empty if the archive is off
   */
  public ClusterErasure(
      Placement placement,
      Optional<NodeErasure> own,
      Optional<ArchiveNode> archive,
      SystemClock clock) {
    this.placement = placement;
    this.own = own;
    this.archive = archive;
    this.clock = clock;
    this.service =
        new TypedService<>(
            placement.node(), "raft-erasure/3", Call.class, Progress.class, this::answer);
  }

  public CompletionStage<ErasureReport> begin(ErasureRequest request) {
    return askAll(Call.of(request, true));
  }

  public CompletionStage<ErasureReport> progress(ErasureRequest request) {
    return askAll(Call.of(request, false));
  }

  /**
   * Begins an erasure, and waits until no node works on it any more.
   *
   * @return fails with an {@link IllegalStateException} if nodes are left that have not erased, and
   *     with a {@link TimeoutException} that says what they wait for
   */
  public CompletableFuture<Done> erase(
      ErasureRequest request, Duration timeout, Executor executor) {
    var result = new CompletableFuture<Done>();
    var start = clock.nanoTime();
    BooleanSupplier isLate =
        () -> Duration.ofNanos(clock.nanoTime() - start).compareTo(timeout) > 0;
    follow(() -> begin(request), request, isLate, result, executor);
    return result;
  }

  private void follow(
      Supplier<CompletionStage<ErasureReport>> ask,
      ErasureRequest request,
      BooleanSupplier isLate,
      CompletableFuture<Done> result,
      Executor executor) {
    CompletableFuture.supplyAsync(ask, executor)
        .thenCompose(Function.identity())
        .whenCompleteAsync(
            (report, failure) -> {
              if (failure != null) {
                result.completeExceptionally(ExceptionCauses.unwrapped(failure));
              } else if (report.remaining().isEmpty()) {
                result.complete(Done.done());
              } else if (report.erasing().isEmpty()) {
                result.completeExceptionally(new IllegalStateException(notErased(report)));
              } else if (isLate.getAsBoolean()) {
                result.completeExceptionally(new TimeoutException(notErased(report)));
              } else if (!result.isDone()) {
                clock
                    .orTimeout(new CompletableFuture<Void>(), POLL_INTERVAL)
                    .whenComplete(
                        (none, elapsed) ->
                            follow(() -> progress(request), request, isLate, result, executor));
              }
            },
            executor);
  }

  private static String notErased(ErasureReport report) {
    return report.remaining().stream()
        .map(it -> "Node " + it.node() + " has not erased. " + it.progress().detail())
        .collect(
            Collectors.joining(
                " ",
                "",
                " A running node continues by itself as soon as nothing holds it up. Repeat this"
                    + " call to wait for it."));
  }

  private CompletionStage<Progress> answer(Call call) {
    if (own.isEmpty()) {
      return CompletableFuture.completedStage(Progress.ERASED);
    }
    return call.begins()
        ? own.get().request(call.id(), new ProjectionWait(call.entity(), call.isForced()))
        : own.get().progress(call.id());
  }

  private CompletionStage<ErasureReport> askAll(Call call) {
    return askNodes(call).thenCompose(report -> noteInArchive(call.id(), report));
  }

  /** Adds a line for the archive to the report, for as long as the note is not stored. */
  private CompletionStage<ErasureReport> noteInArchive(String id, ErasureReport report) {
    if (archive.isEmpty() || !report.erasing().isEmpty()) {
      notes.remove(id);
      return CompletableFuture.completedStage(report);
    }
    var note = notes.computeIfAbsent(id, it -> archive.get().noteErasure());
    return clock
        .orTimeout(note.copy(), TIMEOUT)
        .handle(
            (stored, failure) -> {
              if (note.isDone()) {
                notes.remove(id);
              }
              return failure == null ? report : waitingForArchive(report, failure);
            });
  }

  private static ErasureReport waitingForArchive(ErasureReport report, Throwable failure) {
    var detail =
        "The erasure must be noted in the archive, so that a standby erases too. "
            + (ExceptionCauses.unwrapped(failure) instanceof TimeoutException
                ? "The archive has not answered yet."
                : ExceptionCauses.reasonOf(failure));
    var isRefused = // Waiting would not change that.
        ExceptionCauses.unwrapped(failure) instanceof BackupException known
            && known.reason() == BackupException.Reason.REFUSED;
    var state = isRefused ? State.ABSENT : State.ERASING;
    var lines = new ArrayList<>(report.nodes());
    lines.add(new NodeProgress("archive", new Progress(state, detail)));
    return new ErasureReport(lines);
  }

  private CompletionStage<ErasureReport> askNodes(Call call) {
    if (placement.operations().isEmpty()) {
      return service
          .call(Optional.empty(), call, TIMEOUT)
          .exceptionally(failure -> SILENT)
          .thenApply(own -> new ErasureReport(List.of(new NodeProgress("local", own))));
    }
    return placement
        .operations()
        .get()
        .status()
        .thenCompose(
            status -> {
              var replies =
                  status.dataDirs().stream()
                      .map(
                          dataDir ->
                              ask(dataDir, call)
                                  .thenApply(it -> new NodeProgress(dataDir.node(), it)))
                      .toList();
              return CompletionStages.all(replies).thenApply(ErasureReport::new);
            });
  }

  private CompletableFuture<Progress> ask(PlacementStatus.DataDir dataDir, Call call) {

    var address = placement.nodeOf(PeerId.of(dataDir.peer()));
    if (dataDir.state() == PlacementStatus.State.LOST) {
      return CompletableFuture.completedFuture(LOST);
    }
    // A node with another directory may have taken over the address of one that is away.
    if (address.isEmpty() || dataDir.state() == PlacementStatus.State.DOWN) {
      return CompletableFuture.completedFuture(SILENT);
    }
    return service.call(address, call, TIMEOUT).exceptionally(failure -> SILENT);
  }
}
