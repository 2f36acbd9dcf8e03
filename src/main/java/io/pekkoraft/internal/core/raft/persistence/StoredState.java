package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.disk.DiskFormat;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Reference;
import io.pekkoraft.internal.core.raft.snapshotfile.StateStorage;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link DiskState} of an application's {@code DiskStateMachine}. This class is the part that
 * the peer uses, and {@link StoredSnapshots} does the blocking work.
 */
@NullMarked
public final class StoredState implements DiskState {
  private final DiskFormat<Object> format;
  private volatile Optional<Listener> listener = Optional.empty();
  private boolean isLagging;

  @SuppressWarnings("unchecked") // The format only receives states of its own state machine.
  public StoredState(DiskFormat<?> format) {
    this.format = (DiskFormat<Object>) format;
  }

  /**
   * Returns the name of the store that a snapshot refers to, or empty if the snapshot contains its
   * state itself.
   */
  public static Optional<String> storeNamedBy(InputStream snapshot) throws IOException {
    SnapshotContent.skipHeader(snapshot);
    byte[] rest = snapshot.readNBytes(Reference.BYTES + 1);
    var data = new DataInputStream(new ByteArrayInputStream(rest));
    return rest.length == Reference.BYTES && data.readInt() == Reference.MAGIC
        ? Optional.of(StateStorage.STORE_PREFIX + Reference.readFrom(data).store())
        : Optional.empty();
  }

  DiskFormat<Object> format() {
    return format;
  }

  /** Returns the heap that a snapshot of {@code machineState} would free, in bytes. */
  public long unflushedBytes(Object machineState) {
    return format.mapOf(machineState).unflushedBytes();
  }

  /** Returns true if {@code machineState} has changes, but no store has been opened for it yet. */
  public boolean needsStore(Object machineState) {
    LayeredMap map = format.mapOf(machineState);
    return !map.store().isAttached() && map.unflushedBytes() > 0;
  }

  /** Returns true if the peer has stopped or replaced {@code machineState}. Thread-safe. */
  public boolean isClosed(Object machineState) {
    return format.mapOf(machineState).store().isClosed();
  }

  /** Pauses or resumes the applying of entries. */
  public void setLagging(boolean isNowLagging) {
    boolean hasCaughtUp = isLagging && !isNowLagging;
    isLagging = isNowLagging;
    if (hasCaughtUp) {
      listener.ifPresent(Listener::caughtUp);
    }
  }

  void fail(Throwable cause) {
    listener.ifPresent(it -> it.failed(cause));
  }

  @Override
  public void start(GroupId group, Listener peer) {
    listener = Optional.of(peer);
  }

  @Override
  public void stop() {
    listener = Optional.empty();
  }

  @Override
  public boolean isLagging() {
    return isLagging;
  }
}
