package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.persistence.SnapshotExporter;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.DeleteExports;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ExportForBackup;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ExportMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Exported;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotExported;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when the peer of a {@code DiskStateMachine} has its whole state exported, and how long
 * the files are kept. An export is written only when a follower or a backup asks for one, and never
 * becomes the snapshot in effect.
 */
@NullMarked
final class SnapshotExports implements SnapshotSource {
  private static final DeleteExports DELETE = new DeleteExports();
  private static final Duration KEPT_AFTER_TRANSFER = Duration.ofMinutes(1);

  /** A backup does not report when it has read the file. */
  private static final Duration KEPT_FOR_BACKUP = Duration.ofMinutes(10);

  /** A backup may also take this many times as long to read an export as it took to write it. */
  private static final int BACKUP_FACTOR = 10;

  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final StateTrust trust;
  private final ActorRef<SnapshotExporter.Command> exporter;

  /** The time in nanoseconds until which each file is kept. */
  private final SortedMap<SnapshotId, Long> keptUntil = new TreeMap<>();

  private final List<Backup> backups = new ArrayList<>();
  private Optional<SnapshotMeta> newest = Optional.empty();
  private boolean isExporting;

  /** True if a leader's snapshot has replaced the state that is being exported. */
  private boolean isReplaced;

  private long startedAtNanos;
  private long tookNanos;
  private Optional<Failure> failure = Optional.empty();

  private record Backup(LogIndex index, ActorRef<StatusReply<LogPosition>> replyTo) {}

  private record Failure(long atNanos, String reason) {}

  SnapshotExports(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      StateTrust trust,
      ActorRef<SnapshotExporter.Command> exporter) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.trust = trust;
    this.exporter = exporter;
  }

  @Override
  public Optional<SnapshotMeta> including(LogIndex index) {
    Optional<SnapshotMeta> found = newest.filter(it -> it.position().index().isAtLeast(index));
    found.ifPresent(this::keepForTransfer);
    if (found.isEmpty() && !isExporting && mayExport() && !hasFailedWithin(1)) {
      start();
    }
    return found;
  }

  @Override
  public void keepForTransfer(SnapshotMeta export) {
    keep(export, KEPT_AFTER_TRANSFER.toNanos());
  }

  private void keep(SnapshotMeta export, long nanos) {
    keptUntil.merge(export.id(), context.nanoTime() + nanos, (a, b) -> a - b > 0 ? a : b);
  }

  @Override
  public boolean discard(SnapshotMeta export) {
    boolean isNewest = newest.equals(Optional.of(export));
    if (isNewest) {
      newest = Optional.empty();
    }
    return isNewest;
  }

  @Override
  public void onStateReplaced() {
    isReplaced = isExporting;
    // A backup reads the newest file, which must not hold a state that a repair has replaced.
    newest = Optional.empty();
    if (!keptUntil.isEmpty()) {
      keptUntil.clear();
      deleteUnused();
    }
  }

  @Override
  public boolean isWriting() {
    return isExporting;
  }

  private boolean mayExport() {
    return !state.isSnapshotLost()
        && trust.mayStore()
        && !state.log().isWithinSkip(applier.lastApplied());
  }

  private boolean hasFailedWithin(int retryDelays) {
    long nanos = retryDelays * context.settings().limits().snapshotRetryAfter().toNanos();
    return failure.filter(it -> context.nanoTime() - it.atNanos() < nanos).isPresent();
  }

  /** Returns the failure of the last export for as long as a follower keeps asking for one. */
  @Override
  public Optional<Problem> problem() {
    return failure
        .filter(_ -> isExporting || hasFailedWithin(2))
        .map(it ->
            Problem.of(
                Problem.Kind.SNAPSHOT_FAILED,
                "could not export its state for a follower or a backup: " + it.reason()));
  }

  private void start() {
    deleteUnused();
    isExporting = true;
    isReplaced = false;
    startedAtNanos = context.nanoTime();
    applier.withState(
        owned -> owned.captureState(context.format()::freeze),
        this::export,
        e -> onFailed(state.log().at(applier.lastApplied()), e.toString()));
  }

  private void export(CapturedState captured) {
    var members = state.membership().at(captured.position().index());
    exporter.tell(
        new SnapshotExporter.Export(
            captured, ConfigurationFormat.encode(state.groupId(), members)));
  }

  @Override
  public void handle(ExportMessage message) {
    switch (message) {
      case ExportForBackup request -> {
        backups.add(new Backup(applier.lastApplied(), request.replyTo()));
        serveBackups();
      }
      case Exported exported -> onExported(exported.meta());
      case NotExported failed -> onFailed(failed.position(), failed.reason());
      case DeleteExports _ -> deleteUnused();
    }
  }

  private void onExported(SnapshotMeta export) {
    isExporting = false;
    failure = Optional.empty();
    tookNanos = context.nanoTime() - startedAtNanos;
    if (!isReplaced && !state.log().isWithinSkip(export.position().index())) {
      newest = Optional.of(export);
      keepForTransfer(export);
      context
          .peerEventLog()
          .log(
              context.peerEventLog().levelOfChanges(),
              "has exported its state at index {} ({} bytes) for a follower or a backup.",
              export.position().index(),
              export.length());
    }
    serveBackups();
    deleteUnused();
  }

  private void onFailed(LogPosition position, String reason) {
    isExporting = false;
    failure = Optional.of(new Failure(context.nanoTime(), reason));
    context.publish(new RaftEvent.SnapshotFailed(state.group(), state.id(), position, reason));
    refuseBackups(Reason.FAILED, "could not export its state. The cause is: " + reason);
    deleteUnused();
  }

  private void serveBackups() {
    if (newest.isPresent()) {
      SnapshotMeta export = newest.get();
      for (var waiting = backups.iterator(); waiting.hasNext(); ) {
        Backup backup = waiting.next();
        if (export.position().index().isAtLeast(backup.index())) {
          keep(export, Math.max(KEPT_FOR_BACKUP.toNanos(), BACKUP_FACTOR * tookNanos));
          backup.replyTo().tell(StatusReply.success(export.position()));
          waiting.remove();
        }
      }
    }
    if (!mayExport()) {
      refuseBackups(Reason.NOT_READY, "has no state that it may export. Try again later.");
    } else if (!backups.isEmpty() && !isExporting) {
      start();
    }
  }

  private void refuseBackups(Reason reason, String text) {
    var refusal = new ChangeRefused(reason, state.id() + " " + text);
    backups.forEach(backup -> backup.replyTo().tell(StatusReply.error(refusal)));
    backups.clear();
  }

  private void deleteUnused() {
    if (isExporting) {
      return; // The request would also delete the new file.
    }
    keptUntil.values().removeIf(until -> context.nanoTime() - until >= 0);
    newest = newest.filter(it -> keptUntil.containsKey(it.id()));
    exporter.tell(new SnapshotExporter.Retain(List.copyOf(keptUntil.keySet())));
    if (!keptUntil.isEmpty()) {
      context.timers().startSingleTimer(DELETE, DELETE, KEPT_AFTER_TRANSFER.dividedBy(2));
    }
  }
}
