package io.pekkoraft.internal.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.raft.peer.Outbox;
import io.pekkoraft.internal.raft.peer.PeerContext;
import io.pekkoraft.internal.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.raft.peer.PeerState;
import io.pekkoraft.internal.raft.persistence.DiskState;
import io.pekkoraft.internal.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.raft.protocol.PeerMessage.ContinueCopy;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.Appended;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.NotReceived;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.Opened;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.PartStored;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.ReceiveResult;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.Received;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotReceiver;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotReceiver.Step;
import java.util.List;
import java.util.Optional;

/**
 * Receives a leader's snapshot chunk by chunk into a file and installs it in one step (§7). Each
 * part of a copy arrives like a snapshot, and only the last one is installed.
 */
final class SnapshotInstaller {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;
  private final SnapshotReceiver receiver;

  /** The progress that was last published, in tenths of the snapshot. */
  private int publishedTenths;

  /** The last part of an unfinished copy that this follower has stored. */
  private Optional<StoredPart> lastPart = Optional.empty();

  private record StoredPart(SnapshotMeta meta, CopyCursor cursor) {}

  SnapshotInstaller(PeerContext context, PeerState state, Outbox outbox, PeerSnapshots snapshots) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.snapshots = snapshots;
    this.receiver = new SnapshotReceiver(context::nextNumber);
  }

  /**
   * The position of the snapshot that is being received; empty if there is none, or if this peer
   * has already committed all entries that the snapshot includes.
   */
  Optional<LogPosition> receiving() {
    return receiver
        .receiving()
        .or(() -> lastPart.map(StoredPart::meta))
        .map(SnapshotMeta::position)
        .filter(this::isNeeded);
  }

  /** How much has arrived of what {@link #receiving} names, from 0 to 1. */
  double progress() {
    if (receiving().isEmpty()) {
      return 0;
    }
    // In a copy, the receiver knows only one part.
    return context.diskState().isEmpty()
        ? receiver.progress()
        : lastPart.map(part -> part.cursor().progress()).orElse(0.0);
  }

  private boolean isNeeded(LogPosition snapshot) {
    var committed = state.log().committed();
    return snapshot.index().isAfter(committed)
        || state.dataLoss().isSnapshotLost() && snapshot.index().equals(committed);
  }

  void onInstallSnapshot(InstallSnapshot request) {
    var chunk = request.chunk();
    if (!isNeeded(chunk.meta().position())) {
      outbox.sendWhenDurable(request.from(), reply(SnapshotReceiver.replyInstalled(chunk)));
      return;
    }
    if (!isAdmitted()) {
      outbox.sendNow(request.from(), reply(SnapshotReceiver.replyBusy(chunk)));
      return;
    }
    var step = receiver.onChunk(chunk);
    if (step instanceof Step.Open open) {
      tellWriter(new SnapshotWriter.Open(open.attempt(), open.meta()));
    } else if (step instanceof Step.Write write) {
      tellWriter(new SnapshotWriter.Append(write.attempt(), write.offset(), write.content()));
    } else if (step instanceof Step.Reply reply) {
      outbox.sendNow(request.from(), reply(reply.ack()));
    }
  }

  /** The size of a copy is known after its first part, which has no data. */
  private boolean isAdmitted() {
    long missingBytes = lastPart.map(part -> part.cursor().missingBytes()).orElse(0L);
    return context
        .diskState()
        .map(disk -> disk.admitCopy(missingBytes, context.nanoTime()))
        .orElse(true);
  }

  private void tellWriter(SnapshotWriter.Command command) {
    snapshots.workers().writer().tell(command);
  }

  private InstallSnapshotReply reply(SnapshotAck ack) {
    return new InstallSnapshotReply(state.id(), state.term(), ack, state.incarnation());
  }

  /**
   * Handles the result of a file operation.
   *
   * @return whether the snapshot has replaced the state
   */
  boolean onReceiveResult(ReceiveResult result, Optional<PeerId> leader) {
    if (result instanceof Received received) {
      return onReceived(received, leader);
    }
    if (result instanceof NotReceived failed) {
      onNotReceived(failed);
    } else if (result instanceof PartStored stored) {
      onPartStored(stored, leader);
    } else if (result instanceof Opened opened) {
      acknowledge(result, receiver.opened(opened.attempt(), opened.next()), leader);
    } else if (result instanceof Appended appended) {
      acknowledge(result, receiver.written(appended.attempt(), appended.writtenBytes()), leader);
    }
    return false;
  }

  private void onPartStored(PartStored stored, Optional<PeerId> leader) {
    var meta = receiver.receiving();
    var ack = receiver.installed(stored.attempt());
    if (ack.isEmpty()) {
      return; // The attempt was cancelled.
    }
    var cursor = stored.cursor();
    lastPart = Optional.of(new StoredPart(meta.orElseThrow(), cursor));
    // The estimate may go down a little.
    var tenths = Math.max(publishedTenths, (int) (cursor.progress() * 10));
    publishProgress(meta.get().position(), cursor.totalBytes(), tenths);
    if (isAdmitted()) {
      var request =
          new ContinueCopy(
              state.id(), state.term(), ack.get().transfer(), cursor, state.incarnation());
      leader.ifPresent(to -> outbox.sendNow(to, request));
    }
  }

  private void onNotReceived(NotReceived failed) {
    context.diskState().ifPresent(DiskState::copyEnded);
    receiver
        .failed(failed.attempt())
        .ifPresent(meta -> snapshots.notInstalled(meta.position(), failed.reason()));
    // Deletes the received file, which is unusable even if it is complete.
    snapshots.keepOnly(List.of());
  }

  private void acknowledge(
      ReceiveResult result, Optional<SnapshotAck> ack, Optional<PeerId> leader) {
    if (ack.isEmpty()) {
      return; // The attempt was cancelled.
    }
    leader.ifPresent(to -> outbox.sendNow(to, reply(ack.get())));
    if (context.diskState().isEmpty()) {
      var tenths = (int) (receiver.progress() * 10);
      receiver
          .receiving()
          .ifPresent(meta -> publishProgress(meta.position(), meta.length(), tenths));
    }
    if (receiver.isComplete()) {
      tellWriter(new SnapshotWriter.Finish(result.attempt()));
    }
  }

  private void publishProgress(LogPosition position, long length, int tenths) {
    if (tenths != publishedTenths) {
      publishedTenths = tenths;
      context.publish(
          new RaftEvent.ReceivingSnapshot(
              state.group(), state.id(), position, length, 10 * tenths));
    }
  }

  private boolean onReceived(Received received, Optional<PeerId> leader) {
    var ack = receiver.installed(received.attempt());
    if (ack.isEmpty()) {
      return false; // The attempt was cancelled.
    }
    context.diskState().ifPresent(DiskState::copyEnded);
    lastPart = Optional.empty();
    publishedTenths = 0;
    // The follower may have received the same entries through the log meanwhile.
    var isNew = isNeeded(received.meta().position());
    if (isNew) {
      snapshots.install(received.meta(), received.state());
    }
    leader.ifPresent(to -> outbox.sendWhenDurable(to, reply(ack.get())));
    return isNew;
  }
}
