package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Appended;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.DataBehind;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Digested;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotChecked;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotLoaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotReceived;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotRestorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Opened;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Received;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Restorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Attempt;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The child actor of a peer that performs the blocking work on snapshots (§7). It writes the peer's
 * own snapshots, stores the snapshots received from a leader, loads snapshots and deletes old
 * snapshots. Results are sent to the peer as {@code SnapshotProgress} messages.
 *
 * <p>The actor also performs two other tasks that require serializing the state: it computes the
 * digests with which a leader detects that the states of the peers have diverged, and it checks in
 * memory whether a snapshot of the state would succeed.
 */
public final class SnapshotWriter extends AbstractBehavior<SnapshotWriter.Command> {
  private final String peerName;
  private final Supplier<SnapshotStorage> storageSupplier;
  private final SnapshotFormat<Object> format;

  private final Optional<DiskState> diskState;
  private final StateSnapshots snapshots;
  private final CancellationFlag cancellationFlag;
  private final ActorRef<SelfMessage> peer;
  private Optional<SnapshotStorage> openedStorage = Optional.empty();
  private Optional<SnapshotStorage.IncomingSnapshot> receiving = Optional.empty();

  /** The snapshots that the peer needed when it last sent {@link Load} or {@link Retain}. */
  private Collection<SnapshotId> retained = List.of();

  /**
   * The snapshots that were taken or received so recently that the last {@link Retain} request may
   * not list them. These snapshots are not deleted.
   */
  private final SortedSet<SnapshotId> newSnapshots = new TreeSet<>();

  /** A request from the peer to its snapshot writer. */
  public sealed interface Command {}

  /**
   * Loads the snapshot to which the peer's journal refers, during recovery.
   *
   * @param deletesOthers whether to delete all other snapshots after a successful load. False if
   *     the journal may have lost its most recent events, because those events may have referred to
   *     a newer snapshot. The newer snapshot is kept for the operator's command {@code recover
   *     --salvage-to}, which lets a group continue from the usable data of one surviving peer
   */
  public record Load(SnapshotMeta meta, boolean deletesOthers) implements Command {}

  /**
   * Writes a snapshot of the peer's own state.
   *
   * @param configuration the group's membership configuration at the position of the snapshot, as
   *     {@code ConfigurationFormat} encodes it for a snapshot
   */
  public record Take(CapturedState state, Bytes configuration) implements Command {}

  /**
   * Computes the digest of the peer's own state. The leader compares the peers' digests to detect
   * state divergence.
   *
   * @param maxSize the maximum size of the state in bytes; no digest is computed for a larger state
   */
  public record Digest(LogIndex index, Object state, long maxSize) implements Command {}

  /**
   * Serializes the peer's own state in memory and reads it back, to learn whether a snapshot would
   * succeed.
   *
   * @param maxSize the maximum size of the state in bytes; a larger state is not checked
   */
  public record Check(LogIndex index, Object state, long maxSize) implements Command {}

  /**
   * Starts or resumes receiving a snapshot. Any other snapshot that is being received is aborted.
   */
  public record Open(Attempt attempt, SnapshotMeta meta) implements Command {}

  /** Writes a chunk of the snapshot that is being received. */
  public record Append(Attempt attempt, long offset, Bytes content) implements Command {}

  /** Completes the file of the snapshot that was received, and loads the state from that file. */
  public record Finish(Attempt attempt) implements Command {}

  /**
   * Deletes all snapshots except the snapshots in {@code ids} and new snapshots that the peer may
   * not have learned of yet.
   */
  public record Retain(Collection<SnapshotId> ids) implements Command {}

  /** Lets the next {@link Retain} delete a received snapshot that the peer has not installed. */
  public record Abandon(SnapshotId id) implements Command {}

  /** Saves the fingerprint that a replay of the log has to reproduce. */
  public record SaveFingerprint(Bytes content) implements Command {}

  /** Reads the fingerprint that was saved last. */
  public record LoadFingerprint() implements Command {}

  /** Keeps a copy of the snapshot of a quarantined state that is about to be deleted. */
  public record KeepAside(SnapshotId id) implements Command {}

  private record Maintain() implements Command, DeadLetterSuppression {}

  private SnapshotWriter(
      ActorContext<Command> context,
      String peerName,
      Supplier<SnapshotStorage> storageSupplier,
      SnapshotFormat<Object> format,
      int supportedVersion,
      Optional<DiskState> diskState,
      CancellationFlag cancellationFlag,
      ActorRef<SelfMessage> peer)
      throws IOException {
    super(context);
    this.peerName = peerName;
    this.storageSupplier = storageSupplier;
    this.format = format;
    this.diskState = diskState;
    this.cancellationFlag = cancellationFlag;
    this.peer = peer;
    var ofObject = new ObjectSnapshots(supportedVersion);
    var environment =
        new StateSnapshots.Environment(
            ofObject,
            this::storage,
            supportedVersion,
            cancellationFlag,
            text -> context.getLog().warn("{} {}", peerName, text));
    try {
      this.snapshots = diskState.isPresent() ? diskState.get().open(environment) : ofObject;
    } catch (IOException | RuntimeException e) {
      // An actor that fails to start receives no PostStop.
      openedStorage.ifPresent(SnapshotStorage::close);
      throw e;
    }
    onMaintain(new Maintain());
  }

  /**
   * Creates the behavior of the actor.
   *
   * @param peerName the name of the peer in log lines, as {@code group/peer}
   * @param storageSupplier opens the snapshot directory; called when the directory is first needed
   * @param supportedVersion the version of the peer's state machine
   * @param cancellationFlag aborts the reading or writing of a snapshot when the peer stops
   * @param peer receives the results
   */
  public static Behavior<Command> create(
      String peerName,
      Supplier<SnapshotStorage> storageSupplier,
      SnapshotFormat<Object> format,
      int supportedVersion,
      Optional<DiskState> diskState,
      CancellationFlag cancellationFlag,
      ActorRef<SelfMessage> peer) {
    return Behaviors.setup(context ->
        new SnapshotWriter(
            context,
            peerName,
            storageSupplier,
            format,
            supportedVersion,
            diskState,
            cancellationFlag,
            peer));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Append.class, this::onAppend)
        .onMessage(Take.class, this::onTake)
        .onMessage(Digest.class, this::onDigest)
        .onMessage(Check.class, this::onCheck)
        .onMessage(Open.class, this::onOpen)
        .onMessage(Finish.class, this::onFinish)
        .onMessage(Retain.class, this::onRetain)
        .onMessage(Abandon.class, this::onAbandon)
        .onMessage(Load.class, this::onLoad)
        .onMessage(SaveFingerprint.class, this::onSaveFingerprint)
        .onMessage(LoadFingerprint.class, load -> onLoadFingerprint())
        .onMessage(KeepAside.class, this::onKeepAside)
        .onMessage(Maintain.class, this::onMaintain)
        .onSignal(PostStop.class, stop -> onStop())
        .build();
  }

  private SnapshotStorage storage() {
    if (openedStorage.isEmpty()) {
      openedStorage = Optional.of(storageSupplier.get());
    }
    return openedStorage.get();
  }

  private Behavior<Command> onMaintain(Maintain next) {
    snapshots
        .maintain()
        .ifPresent(it -> getContext().scheduleOnce(it, getContext().getSelf(), next));
    return this;
  }

  private Behavior<Command> onLoad(Load load) {
    // Open the directory outside the try block, so that an unusable directory fails the peer. The
    // peer could not receive a replacement snapshot in such a directory either.
    storage();
    var id = load.meta().id();
    Loaded loaded;
    try {
      loaded = snapshots.load(load.meta());
    } catch (IOException | RuntimeException e) {
      var reason = "the snapshot " + id + " can't be loaded: " + SnapshotException.reason(e);
      if (ExceptionCauses.of(e).stream().anyMatch(DiskState.Unavailable.class::isInstance)) {
        throw new SnapshotException(reason, e);
      }
      peer.tell(new NotLoaded(reason));
      return this;
    }
    retained = List.of(id);
    if (!loaded.meta().equals(load.meta())) {
      recordAsNew(loaded.meta());
    }
    if (load.deletesOthers()) {
      deleteUnneeded();
    }
    peer.tell(loaded);
    return this;
  }

  private Behavior<Command> onTake(Take take) {
    var position = take.state().position();
    try {
      peer.tell(new Taken(recordAsNew(snapshots.take(take.state(), take.configuration()))));
    } catch (IOException | RuntimeException e) {
      peer.tell(new NotTaken(position, SnapshotException.reason(e)));
    } finally {
      release(take.state().machineState());
    }
    return this;
  }

  /** The snapshots that hold the state object, in the state machine's format. */
  private final class ObjectSnapshots implements StateSnapshots {
    private final int supportedVersion;

    ObjectSnapshots(int supportedVersion) {
      this.supportedVersion = supportedVersion;
    }

    @Override
    public Loaded load(SnapshotMeta meta) throws IOException {
      try (var reading = storage().read(meta.id())) {
        var content = cancellationFlag.wrap(new SnapshotInputStream(reading));
        return new Loaded(meta, SnapshotContent.read(format, supportedVersion, content));
      }
    }

    @Override
    public SnapshotMeta take(CapturedState state, Bytes configuration) throws IOException {
      try (var writing = storage().write(state.position(), configuration)) {
        write(state, writing);
        var meta = writing.commit();
        verify(meta.id(), state.machineState());
        return meta;
      }
    }
  }

  private void write(CapturedState state, SnapshotStorage.NewSnapshot file) throws IOException {
    try {
      SnapshotContent.write(state, format, cancellationFlag.wrap(new SnapshotOutputStream(file)));
    } catch (IOException | RuntimeException e) {
      reportIfCausedByState(
          state.position().index(), RoundTrip.notWritable(state.machineState(), e));
      throw e;
    }
  }

  /**
   * Releases a frozen state after it has been used for a snapshot, a digest or a check. A frozen
   * state is a view of the state that later commands do not change; see {@code
   * SnapshotFormat.freeze}. If the application's code throws, the exception is only logged. The
   * code might throw on all peers, so failing the peer could stop the whole group.
   */
  private void release(Object frozenState) {
    try {
      format.release(frozenState);
    } catch (RuntimeException e) {
      getContext()
          .getLog()
          .warn(
              "{} could not release the result of SnapshotFormat.freeze, so resources may leak. Fix"
                  + " the application's SnapshotFormat.release, which threw: {}",
              peerName,
              SnapshotException.reason(e));
    }
  }

  /**
   * Reads a new snapshot back to check that it is usable. The check runs before the peer is
   * notified of the snapshot, because the peer then discards the entries that the snapshot
   * includes.
   */
  private void verify(SnapshotId id, Object written) {
    try (var reading = storage().read(id)) {
      SnapshotContent.verify(
          format, written, cancellationFlag.wrap(new SnapshotInputStream(reading)));
    } catch (IOException | RuntimeException e) {
      reportIfCausedByState(id.position().index(), RoundTrip.notReadable(written, e));
      // Delete the unreadable snapshot, which has not been added to newSnapshots. The peer may
      // still need an earlier snapshot with the same id (log position and checksum). In that case
      // the file stays, because snapshots with the same id share one file.
      deleteUnneeded();
      throw new SnapshotException(
          "the snapshot was written, but can't be read back: " + SnapshotException.reason(e), e);
    }
  }

  private Behavior<Command> onCheck(Check check) {
    try {
      var bytes = TrialSnapshot.verify(format, check.state(), check.maxSize());
      peer.tell(bytes.isPresent() ? new Restorable(bytes.getAsLong()) : new NotChecked());
    } catch (RoundTripException e) {
      peer.tell(
          isCausedByState(e) ? new NotRestorable(check.index(), e.getMessage()) : new NotChecked());
    } finally {
      release(check.state());
    }
    return this;
  }

  private void reportIfCausedByState(LogIndex index, RoundTripException failure) {
    if (diskState.isEmpty() && !cancellationFlag.isCancelled() && isCausedByState(failure)) {
      peer.tell(new NotRestorable(index, failure.getMessage()));
    }
  }

  /**
   * Returns true if the failure is attributed to the state itself. Returns false if the cause was a
   * disk error or a lack of memory, in which case a later attempt may succeed.
   */
  private static boolean isCausedByState(RoundTripException failure) {
    return ExceptionCauses.of(failure).stream()
        .noneMatch(
            cause -> cause instanceof SnapshotException || cause instanceof OutOfMemoryError);
  }

  /**
   * Computes the digest of a state and sends the result to the peer. An exception is only logged
   * and results in an empty digest, because the digest is used only to detect state divergence.
   */
  private Behavior<Command> onDigest(Digest request) {
    var digest = Optional.<StateFingerprint>empty();
    try {
      digest =
          StateDigest.fingerprint(
              request.state(), state -> format.digest(state, request.maxSize()));
    } catch (IOException | RuntimeException | StackOverflowError | LinkageError e) {
      getContext()
          .getLog()
          .debug(
              "{} can't compute the digest of its state at index {}, so the check for diverging"
                  + " peers skips this state. Cause: {}",
              peerName,
              request.index(),
              e.toString());
    } finally {
      release(request.state());
    }
    peer.tell(new Digested(request.index(), digest));
    return this;
  }

  private Behavior<Command> onSaveFingerprint(SaveFingerprint save) {
    try {
      storage().saveFingerprint(save.content());
    } catch (SnapshotException e) {
      // The previous fingerprint stays valid, and failing snapshots report a faulty disk.
      getContext()
          .getLog()
          .debug("{} can't save the fingerprint of its state: {}", peerName, e.getMessage());
    }
    return this;
  }

  private Behavior<Command> onLoadFingerprint() {
    var content = Optional.<Bytes>empty();
    try {
      content = storage().fingerprint();
    } catch (SnapshotException e) {
      getContext()
          .getLog()
          .warn("{} replays its log without verifying the result: {}", peerName, e.getMessage());
    }
    peer.tell(new SnapshotProgress.FingerprintLoaded(content));
    return this;
  }

  private Behavior<Command> onKeepAside(KeepAside keep) {
    // Let the next Retain delete the original, although its replacement may have the same index.
    newSnapshots.remove(keep.id());
    snapshots.keepAside(keep.id());
    try {
      storage().keepAside(keep.id());
    } catch (SnapshotException e) {
      getContext()
          .getLog()
          .warn("{} can't keep a copy of its replaced state: {}", peerName, e.getMessage());
    }
    return this;
  }

  private Behavior<Command> onOpen(Open open) {
    closeReceiving();
    try {
      var file = storage().receive(open.meta());
      receiving = Optional.of(file);
      // The rest of the file and the state that is imported from it are on the disk together.
      diskState.ifPresent(disk -> disk.requireRoom(2 * open.meta().length() - file.nextOffset()));
      peer.tell(new Opened(open.attempt(), file.nextOffset()));
    } catch (RuntimeException e) {
      closeReceiving();
      peer.tell(new NotReceived(open.attempt(), SnapshotException.reason(e)));
    }
    return this;
  }

  private Behavior<Command> onAppend(Append append) {
    if (receiving.isEmpty()) {
      return this; // An earlier step has failed, and the peer has already been notified.
    }
    try {

      receiving.get().append(append.offset(), append.content());
      peer.tell(new Appended(append.attempt(), receiving.get().nextOffset()));
    } catch (RuntimeException e) {
      closeReceiving();
      peer.tell(new NotReceived(append.attempt(), SnapshotException.reason(e)));
    }
    return this;
  }

  private Behavior<Command> onFinish(Finish finish) {
    if (receiving.isEmpty()) {
      return this;
    }
    try {
      var meta = receiving.get().commit();
      closeReceiving();
      // Read the snapshot before reporting it, so that the peer never uses an unreadable snapshot.
      var loaded = snapshots.receive(meta);
      peer.tell(new Received(finish.attempt(), recordAsNew(loaded.meta()), loaded.state()));
    } catch (DiskState.Behind e) {
      peer.tell(new DataBehind(finish.attempt()));
    } catch (IOException | RuntimeException e) {
      closeReceiving();
      peer.tell(new NotReceived(finish.attempt(), SnapshotException.reason(e)));
    }
    return this;
  }

  private Behavior<Command> onAbandon(Abandon abandon) {
    newSnapshots.remove(abandon.id());
    return this;
  }

  private SnapshotMeta recordAsNew(SnapshotMeta meta) {
    newSnapshots.add(meta.id());
    return meta;
  }

  /**
   * Deletes the snapshots that the peer no longer needs. A new snapshot is kept until the peer
   * retains a later snapshot, because the peer may have sent this request before it learned of the
   * new snapshot, and its journal may refer to the new snapshot by now.
   */
  private Behavior<Command> onRetain(Retain retain) {
    retained = retain.ids();
    var retainedIndexes = retained.stream().map(SnapshotId::position).map(LogPosition::index);
    retainedIndexes.max(LogIndex::compareTo).ifPresent(this::forgetNewSnapshotsBefore);
    deleteUnneeded();
    return this;
  }

  private void deleteUnneeded() {
    var neededIds = new ArrayList<>(retained);
    neededIds.addAll(newSnapshots);
    try {
      storage().retain(neededIds);
      snapshots.retain(neededIds);
    } catch (IOException | RuntimeException e) {
      getContext()
          .getLog()
          .warn(
              "{} could not delete old snapshots, and tries again after the next snapshot. If this"
                  + " repeats, check the permissions of the snapshot directory. Cause: {}",
              peerName,
              SnapshotException.reason(e));
    }
  }

  private void forgetNewSnapshotsBefore(LogIndex index) {
    newSnapshots.removeIf(id -> index.isAfter(id.position().index()));
  }

  private void closeReceiving() {
    receiving.ifPresent(SnapshotStorage.IncomingSnapshot::close);
    receiving = Optional.empty();
  }

  private Behavior<Command> onStop() {
    try {
      snapshots.close();
    } catch (IOException e) {
      getContext().getLog().warn("{} could not close its state: {}", peerName, e.getMessage());
    }
    closeReceiving();
    openedStorage.ifPresent(SnapshotStorage::close);
    return this;
  }
}
