package io.pekkoraft.internal.ops.erasure;

import com.typesafe.config.Config;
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
import io.pekkoraft.internal.recovery.archive.ErasureRecord;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
 * Handles a request to erase deleted data from the files of all nodes now, such as from {@code
 * pekko-raft ctl erase}. Without a request, each node erases on its own schedule, which can take
 * days.
 *
 * <p>This class forwards the request to the {@link NodeErasure} of each node that stores data, and
 * collects the progress of those nodes. Any node can be asked for the progress. A node is
 * <em>down</em> if it is unreachable, and <em>lost</em> if the cluster has given up on it and
 * re-creates its replicas on other nodes. In both cases, the node is reported as not erased,
 * because its disk may still contain the data.
 *
 * <p>The <em>archive</em> is the cluster's continuous backup, and a <em>standby</em> is a copy of
 * the data that is kept up to date from the archive. A standby also has the deleted data in its
 * files, and can learn of the request only through the archive. If an archive is configured, the
 * erasure is therefore complete only when it has also been recorded there.
 *
 * <p>Thread-safe.
 */
public final class ClusterErasure {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Progress SILENT = Progress.absent("It does not answer.");
  private static final Progress LOST =
      Progress.absent(
          "It is lost. Wipe its disk; the node stays in this list until its replicas have been"
              + " re-created on other nodes.");

  private final Placement placement;
  private final Optional<NodeErasure> own;
  private final Optional<ArchiveNode> archive;
  private final EventClient client;
  private final Config config;
  private final SystemClock clock;

  /**
   * The attempts to record an erasure in the archive whose result has not been reported to a caller
   * yet, by request id.
   */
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
   * Creates the instance for this node, and registers the service that handles erasure requests
   * from other nodes.
   *
   * @param own this node's erasure, or empty if this node stores no files
   * @param archive this node's access to the archive, or empty if the archive is disabled
   */
  public ClusterErasure(
      Placement placement,
      Optional<NodeErasure> own,
      Optional<ArchiveNode> archive,
      EventClient client,
      Config config,
      SystemClock clock) {
    this.placement = placement;
    this.client = client;
    this.config = config;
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
   * Starts an erasure on all nodes, and polls their progress until no node is working on it any
   * more.
   *
   * @return a future that completes when all nodes have erased the data, and the archive, if there
   *     is one, has recorded the erasure. It fails with an {@link IllegalStateException} if some
   *     nodes have not erased the data and none of them is working on the request, for example
   *     because they are down. It fails with a {@link TimeoutException}, whose message states what
   *     the nodes are waiting for, if the timeout expires
   */
  public CompletableFuture<Done> erase(
      ErasureRequest request, Duration timeout, Executor executor) {
    return erase(request, Set.of(), timeout, executor);
  }

  /**
   * Works like {@link #erase(ErasureRequest, Duration, Executor)}. The future also fails with an
   * {@link IllegalStateException} if a place that is not among {@code confirmed} may have data of
   * the entity; see {@link ErasureReport#unchecked}.
   */
  public CompletableFuture<Done> erase(
      ErasureRequest request, Set<String> confirmed, Duration timeout, Executor executor) {
    var result = new CompletableFuture<Done>();
    var start = clock.nanoTime();
    BooleanSupplier isLate =
        () -> Duration.ofNanos(clock.nanoTime() - start).compareTo(timeout) > 0;
    follow(() -> begin(request), request, confirmed, isLate, result, executor);
    return result;
  }

  private void follow(
      Supplier<CompletionStage<ErasureReport>> ask,
      ErasureRequest request,
      Set<String> confirmed,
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
                report
                    .unconfirmed(confirmed, ClusterErasure::howToConfirm)
                    .ifPresentOrElse(
                        text -> result.completeExceptionally(new IllegalStateException(text)),
                        () -> result.complete(Done.done()));
              } else if (report.erasing().isEmpty()) {
                result.completeExceptionally(new IllegalStateException(notErased(report)));
              } else if (isLate.getAsBoolean()) {
                result.completeExceptionally(new TimeoutException(notErased(report)));
              } else if (!result.isDone()) {
                clock
                    .orTimeout(new CompletableFuture<Void>(), POLL_INTERVAL)
                    .whenComplete((none, elapsed) ->
                        follow(
                            () -> progress(request), request, confirmed, isLate, result, executor));
              }
            },
            executor);
  }

  private static String howToConfirm(List<String> names) {
    return "call StoredEntities.erase(id, timeout, Set.of(\""
        + String.join("\", \"", names)
        + "\")).";
  }

  private static String notErased(ErasureReport report) {
    return report.remaining().stream()
        .map(it ->
            "Node " + it.node() + " has not erased the deleted data. " + it.progress().detail())
        .collect(
            Collectors.joining(
                " ",
                "",
                " A running node continues the erasure automatically as soon as nothing blocks it."
                    + " Repeat this call to wait for the erasure to complete."));
  }

  private CompletionStage<Progress> answer(Call call) {
    if (own.isEmpty()) {
      return CompletableFuture.completedStage(Progress.ERASED);
    }
    var answer =
        call.begins()
            ? own.get().request(call.id(), new ProjectionWait(call.entity(), call.isForced()))
            : own.get().progress(call.id());
    // The erasure of one entity is routine, and says nothing about what a restore brought back.
    return answer.thenCompose(progress ->
        progress.state() == State.ERASED && call.entity().isEmpty()
            ? own.get().forgetReturnedData().thenApply(_ -> progress)
            : CompletableFuture.completedStage(progress));
  }

  private CompletionStage<ErasureReport> askAll(Call call) {
    return askNodes(call).thenCompose(report -> complete(call, report));
  }

  /** Once no node is erasing any more, records the erasure, and reports where data may remain. */
  private CompletionStage<ErasureReport> complete(Call call, ErasureReport report) {
    var isErased = report.remaining().size() < report.nodes().size();
    var needsOutcome = call.entity().isPresent() || archive.isPresent();
    if (!report.erasing().isEmpty() || !isErased || !needsOutcome) {
      return noteInArchive(call.id(), report, Optional.empty());
    }
    return ErasureOutcome.read(client, config, call.entity(), call.isForced())
        .thenCompose(outcome ->
            noteInArchive(
                call.id(),
                new ErasureReport(report.nodes(), outcome.unchecked(), /* hasOutcome= */ true),
                Optional.of(outcome.record())))
        .exceptionally(failure -> {
          var detail =
              "The result of the erasure can't be read: " + ExceptionCauses.reasonOf(failure);
          var state = report.remaining().isEmpty() ? State.ERASING : State.ABSENT;
          return with(report, new NodeProgress("event store", new Progress(state, detail)));
        });
  }

  private static ErasureReport with(ErasureReport report, NodeProgress line) {
    var lines = new ArrayList<>(report.nodes());
    lines.add(line);
    return new ErasureReport(lines);
  }

  /**
   * Records the erasure in the archive once no node is erasing any more. If the record cannot be
   * stored in time, returns the report with an additional entry for the archive, so that the
   * erasure does not appear complete.
   */
  private CompletionStage<ErasureReport> noteInArchive(
      String id, ErasureReport report, Optional<ErasureRecord> record) {
    if (archive.isEmpty() || !report.erasing().isEmpty()) {
      notes.remove(id);
      return CompletableFuture.completedStage(report);
    }
    var note = notes.computeIfAbsent(id, it -> archive.get().noteErasure(record));
    return clock
        .orTimeout(note.copy(), TIMEOUT)
        .handle((stored, failure) -> {
          if (note.isDone()) {
            notes.remove(id);
          }
          return failure == null ? report : waitingForArchive(report, failure);
        });
  }

  private static ErasureReport waitingForArchive(ErasureReport report, Throwable failure) {
    var detail =
        "The erasure must be noted in the archive (the continuous backup), so that a standby or a"
            + " restore also erases the deleted data. "
            + (ExceptionCauses.unwrapped(failure) instanceof TimeoutException
                ? "The archive has not answered yet."
                : ExceptionCauses.reasonOf(failure));
    // REFUSED means that waiting would not help, for example because the OwnershipCheck forbids
    // this cluster to write to the archive. Report the archive as ABSENT (not working on the
    // request) instead of ERASING, so that the caller stops waiting.
    var isRefused =
        ExceptionCauses.unwrapped(failure) instanceof BackupException known
            && known.reason() == BackupException.Reason.REFUSED;
    var state = isRefused ? State.ABSENT : State.ERASING;
    return with(report, new NodeProgress("archive", new Progress(state, detail)));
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
        .thenCompose(status -> {
          var replies =
              status.dataDirs().stream()
                  .map(dataDir ->
                      ask(dataDir, call).thenApply(it -> new NodeProgress(dataDir.node(), it)))
                  .toList();
          return CompletionStages.all(replies).thenApply(ErasureReport::new);
        });
  }

  private CompletableFuture<Progress> ask(PlacementStatus.DataDir dataDir, Call call) {

    var address = placement.nodeOf(PeerId.of(dataDir.peer()));
    if (dataDir.state() == PlacementStatus.State.LOST) {
      return CompletableFuture.completedFuture(LOST);
    }
    // Do not send the request to a node that is down, because a node with a different data
    // directory may have taken over its address and would respond in its place.
    if (address.isEmpty() || dataDir.state() == PlacementStatus.State.DOWN) {
      return CompletableFuture.completedFuture(SILENT);
    }
    return service.call(address, call, TIMEOUT).exceptionally(failure -> SILENT);
  }
}
