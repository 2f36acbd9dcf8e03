package io.pekkoraft.internal.core.raft.follower;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Appended;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.DataBehind;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotReceived;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Opened;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ReceiveResult;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Received;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Step;
import java.util.List;
import java.util.Optional;

/**
 * Receives a leader's snapshot chunk by chunk into a file and installs it in one step (§7).
 *
 * <p>If the state machine has its data on disk, the snapshot is tiny, and can be installed only
 * when that data is as new. Until then the follower requests a copy, and postpones each offer.
 */
public final class SnapshotInstaller {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final PeerSnapshots snapshots;
  private final SnapshotReceiver receiver;

  /** The progress that was last published, in tenths of the snapshot. */
  private int publishedTenths;

  /** The last snapshot that the data was behind. It is not tried again during the copy. */
  private Optional<SnapshotMeta> postponed = Optional.empty();

  /** The problem of the copy that was last reported. */
  private Optional<String> copyProblem = Optional.empty();

  public SnapshotInstaller(
      PeerContext context, PeerState state, Outbox outbox, PeerSnapshots snapshots) {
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
  public Optional<LogPosition> receiving() {
    return receiver
        .receiving()
        .or(() -> postponed)
        .map(SnapshotMeta::position)
        .filter(this::isNeeded);
  }

  /** How much has arrived of what {@link #receiving} names, from 0 to 1. */
  public double progress() {
    if (receiving().isEmpty()) {
      return 0;
    }
    return copyProgress().map(CopyProgress::fraction).orElseGet(receiver::progress);
  }

  private Optional<CopyProgress> copyProgress() {
    return context.diskState().flatMap(DiskState::copyProgress);
  }

  private boolean isNeeded(LogPosition snapshot) {
    var committed = state.log().committed();
    return snapshot.index().isAfter(committed)
        || state.needsSnapshot() && snapshot.index().equals(committed);
  }

  public void onInstallSnapshot(InstallSnapshot request) {
    var chunk = request.chunk();
    if (!isNeeded(chunk.meta().position())) {
      outbox.sendWhenDurable(request.from(), reply(SnapshotReceiver.replyInstalled(chunk)));
      return;
    }
    var copy = copyProgress();
    if (copy.isPresent() && postponed.equals(Optional.of(chunk.meta()))) {
      postpone(request.from(), SnapshotReceiver.replyCopying(chunk), copy);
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

  /** A copy that has a problem leaves the offer unanswered, so that the leader gives up a move. */
  private void postpone(PeerId leader, SnapshotAck ack, Optional<CopyProgress> copy) {
    var position = postponed.orElseThrow().position();
    context.diskState().orElseThrow().requestCopy(leader);
    copy.ifPresent(it -> publishProgress(position, it.totalBytes(), (int) (it.fraction() * 10)));
    var problem = copy.flatMap(CopyProgress::problem);
    if (!problem.equals(copyProblem)) {
      copyProblem = problem;
      problem.ifPresentOrElse(
          reason -> snapshots.notInstalled(position, reason), snapshots::forgetNotInstalled);
    }
    if (problem.isEmpty()) {
      outbox.sendNow(leader, reply(ack));
    }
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
  public boolean onReceiveResult(ReceiveResult result, Optional<PeerId> leader) {
    if (result instanceof Received received) {
      return onReceived(received, leader);
    }
    if (result instanceof NotReceived failed) {
      onNotReceived(failed);
    } else if (result instanceof DataBehind behind) {
      onDataBehind(behind, leader);
    } else if (result instanceof Opened opened) {
      acknowledge(result, receiver.opened(opened.attempt(), opened.next()), leader);
    } else if (result instanceof Appended appended) {
      acknowledge(result, receiver.written(appended.attempt(), appended.writtenBytes()), leader);
    }
    return false;
  }

  private void onDataBehind(DataBehind behind, Optional<PeerId> leader) {
    var meta = receiver.receiving();
    var copy = copyProgress();
    var ack = receiver.dataBehind(behind.attempt(), copy.isPresent());
    if (ack.isEmpty() || leader.isEmpty()) {
      return; // The attempt was cancelled.
    }
    postponed = meta;
    snapshots.keepOnly(List.of()); // Deletes the received file.
    postpone(leader.get(), ack.get(), copy);
  }

  private void onNotReceived(NotReceived failed) {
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
    postponed = Optional.empty();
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
