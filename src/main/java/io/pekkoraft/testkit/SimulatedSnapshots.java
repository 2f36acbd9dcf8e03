package io.pekkoraft.testkit;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.group.CommittedSnapshots;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.snapshotfile.PeerFiles;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * The in-memory snapshot storage of a simulated disk or a {@link ProbedPeer}.
 *
 * <p>A committed (completely stored) snapshot survives both a crash of the process and a power
 * loss. A snapshot that has been partly received from the leader survives a crash, but a power loss
 * may truncate it. A snapshot that the peer has only partly written itself survives neither.
 */
final class SimulatedSnapshots implements PeerFiles, CommittedSnapshots {
  private final BooleanSupplier isFull;
  private final SimulatedStores stores;

  /**
   * The completely stored snapshots. The map is concurrent because the snapshot writer and reader
   * of a {@link ProbedPeer} run on different threads.
   */
  private final NavigableMap<SnapshotId, Committed> committed = new ConcurrentSkipListMap<>();

  private Optional<Partial> partial = Optional.empty();

  private volatile Optional<Bytes> fingerprint = Optional.empty();
  private volatile Optional<SnapshotId> keptAside = Optional.empty();

  private boolean refusesNew;

  private record Committed(SnapshotMeta meta, byte[] content) {}

  /** A snapshot that is being received from the leader, with the bytes that have arrived so far. */
  private record Partial(SnapshotMeta meta, ByteArrayOutputStream content) {}

  SimulatedSnapshots(BooleanSupplier isFull) {
    this.isFull = isFull;
    this.stores = new SimulatedStores(() -> new SimulatedSnapshots(isFull));
  }

  @Override
  public SimulatedStores states() {
    return stores;
  }

  /** Simulates a power loss: truncates a partly received snapshot to a random length. */
  void losePower(RandomGenerator random) {
    stores.losePower(random);
    partial.ifPresent(interrupted -> {
      var content = interrupted.content().toByteArray();
      interrupted.content().reset();
      interrupted.content().write(content, 0, random.nextInt(content.length + 1));
    });
  }

  private void requireSpace() {
    if (refusesNew || isFull.getAsBoolean()) {
      throw new SnapshotException("No space left on the simulated disk.");
    }
  }

  private SnapshotMeta commit(SnapshotMeta meta, byte[] content) {
    requireSpace();
    committed.put(meta.id(), new Committed(meta, content));
    return meta;
  }

  private Committed find(SnapshotId id) {
    var found = committed.get(id);
    if (found == null) {
      throw new SnapshotException("There is no snapshot " + id + ".");
    }
    return found;
  }

  @Override
  public NewSnapshot write(LogPosition position, Bytes configuration) {
    var content = new ByteArrayOutputStream();
    return new NewSnapshot() {
      @Override
      public void write(byte[] array, int offset, int size) {
        requireSpace();
        content.write(array, offset, size);
      }

      @Override
      public SnapshotMeta commit() {
        var bytes = content.toByteArray();
        var checksum = Checksum.of(Bytes.wrap(bytes));
        var meta = new SnapshotMeta(position, configuration, bytes.length, checksum);
        return SimulatedSnapshots.this.commit(meta, bytes);
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public IncomingSnapshot receive(SnapshotMeta meta) {
    if (partial.isEmpty() || !partial.get().meta().equals(meta)) {
      partial = Optional.of(new Partial(meta, new ByteArrayOutputStream()));
    }
    var received = partial.get().content();
    return new IncomingSnapshot() {
      @Override
      public long nextOffset() {
        return received.size();
      }

      @Override
      public void append(long offset, Bytes content) {
        if (offset != nextOffset() || offset + content.size() > meta.length()) {
          throw new IllegalArgumentException(
              "The next chunk of %s must begin at byte %d and fit the snapshot, but it begins at byte %d and has %d bytes"
                  .formatted(meta, nextOffset(), offset, content.size()));
        }
        requireSpace();
        received.write(content.array(), content.offset(), content.size());
      }

      @Override
      public SnapshotMeta commit() {
        var bytes = received.toByteArray();
        partial = Optional.empty();
        if (bytes.length != meta.length() || Checksum.of(Bytes.wrap(bytes)) != meta.checksum()) {
          throw new SnapshotException(
              "The %d received bytes do not have the announced length and checksum: %s"
                  .formatted(bytes.length, meta));
        }
        return SimulatedSnapshots.this.commit(meta, bytes);
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public OpenSnapshot read(SnapshotId id) {
    var found = find(id);
    return new OpenSnapshot() {
      @Override
      public Bytes read(long offset, int max) {
        var from = (int) Math.min(offset, found.content().length);
        var to = Math.min(found.content().length, from + max);
        return Bytes.wrap(Arrays.copyOfRange(found.content(), from, to));
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public Optional<SnapshotMeta> newest() {
    return committed().stream().findFirst();
  }

  boolean contains(SnapshotId id) {
    return committed.containsKey(id);
  }

  List<SnapshotMeta> committed() {
    return new ArrayList<>(
        committed.descendingMap().values().stream().map(Committed::meta).toList());
  }

  @Override
  public void keepAside(SnapshotId id) {
    requireSpace();
    keptAside = Optional.of(find(id).meta().id());
  }

  /** Makes new snapshots fail, although the rest of the disk works. */
  void refuseNew(boolean refuses) {
    refusesNew = refuses;
  }

  Optional<SnapshotId> keptAside() {
    return keptAside;
  }

  @Override
  public void saveFingerprint(Bytes content) {
    requireSpace();
    fingerprint = Optional.of(content);
  }

  @Override
  public Optional<Bytes> fingerprint() {
    return fingerprint;
  }

  @Override
  public void retain(Collection<SnapshotId> ids) {
    committed.keySet().retainAll(new TreeSet<>(ids));
  }

  @Override
  public void close() {}
}
