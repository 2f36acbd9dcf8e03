package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.disk.DiskFormat;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.files.FreeSpace;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Reference;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.snapshotfile.StateStorage;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link DiskState} of an application's {@code DiskStateMachine}. This class is the part that
 * the peer uses, and {@link StoredSnapshots} does the blocking work.
 */
@NullMarked
public final class StoredState implements DiskState {
  private final DiskFormat<Object> format;
  private final FreeSpace space;
  private final StoreScrub scrub;
  private volatile Optional<Listener> listener = Optional.empty();
  private Set<PeerId> fullVoters = Set.of();
  private boolean isLagging;

  @SuppressWarnings("unchecked") // The format only receives states of its own state machine.
  public StoredState(DiskFormat<?> format, PeerSettings settings, LongSupplier nanoTime) {
    this.format = (DiskFormat<Object>) format;
    this.space = new FreeSpace(settings.config());
    this.scrub = new StoreScrub(settings, nanoTime);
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

  @Override
  public StateSnapshots open(StateSnapshots.Environment environment) throws IOException {
    return new StoredSnapshots(
        format, environment, space, scrub, cause -> listener.ifPresent(it -> it.failed(cause)));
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
  public boolean isWriteThrough() {
    return false;
  }

  @Override
  public boolean isExported() {
    return true;
  }

  @Override
  public boolean isLagging() {
    return isLagging;
  }

  @Override
  public long track(Object machineState, long maxBytes) {
    long bytes = format.mapOf(machineState).unflushedBytes();
    boolean wasLagging = isLagging;
    isLagging = bytes > maxBytes;
    if (wasLagging && !isLagging) {
      listener.ifPresent(Listener::caughtUp);
    }
    return bytes;
  }

  /** The first change opens the store at once, so that a faulty store fails early. */
  @Override
  public boolean needsSnapshot(Object machineState, long bytes) {
    LayeredMap map = format.mapOf(machineState);
    return map.unflushedBytes() >= (map.store().isAttached() ? bytes : 1);
  }

  @Override
  public boolean isClosed(Object machineState) {
    return format.mapOf(machineState).store().isClosed();
  }

  @Override
  public long spareBytes() {
    return space.spareBytes();
  }

  @Override
  public void refuseWrites(Set<PeerId> full) {
    fullVoters = full;
  }

  @Override
  public Optional<String> commandRefusal() {
    return fullVoters.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "its quorum depends on voters whose disks are nearly full: "
                + fullVoters
                + " ("
                + FreeSpace.SETTING
                + "). Enlarge these disks, or start any node that is down");
  }

  @Override
  public void requireRoom(long bytes) {
    long missing = bytes - space.transferBytes();
    if (missing > 0) {
      throw new SnapshotException(
          "the disk needs another "
              + missing
              + " bytes to transfer the state and keep half of "
              + FreeSpace.SETTING
              + " free. Enlarge the disk");
    }
  }
}
