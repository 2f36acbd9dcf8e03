package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.disk.DiskFormat;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.disk.MapStream;
import io.pekkoraft.internal.core.common.files.FreeSpace;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.ReferencedStore.Superseded;
import io.pekkoraft.internal.core.raft.persistence.StoreDirectories.Store;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Metadata;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Reference;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.snapshotfile.PeerFiles;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Takes and loads the snapshots of a {@link StoredState}, for the {@link SnapshotWriter}.
 *
 * <p>A snapshot holds the sessions and timers as usual, but only a {@link Reference} to the state.
 * It takes effect in three steps: the store gets the changes and a copy of the snapshot in one
 * batch, the file is written, and the journal names the file. After a crash between these steps,
 * the store is ahead of the journal. The peer then continues from the copy in the store, so no
 * command is applied twice, and the sessions and timers match the state.
 *
 * <p>A snapshot from a leader or a backup contains the whole state. It is imported into a new
 * store, and replaced with a snapshot that refers to that store.
 */
@NullMarked
final class StoredSnapshots implements StateSnapshots {
  private static final Duration SPACE_INTERVAL = Duration.ofMillis(FreeSpace.INTERVAL_MILLIS);

  private final DiskFormat<Object> format;
  private final PeerFiles files;
  private final StoreDirectories stores;
  private final Environment environment;
  private final FreeSpace space;
  private final StoreScrub scrub;
  private final Consumer<IOException> failPeer;

  /** The number of the store that each known snapshot needs. */
  private final SortedMap<SnapshotId, Long> storeNumbers = new TreeMap<>();

  /** The store of the peer's state while its last snapshot has failed, so that none may name it. */
  private Optional<Long> unnamed = Optional.empty();

  /** After a failed flush, a later sync could succeed although the store has lost data. */
  private boolean hasFailed;

  StoredSnapshots(
      DiskFormat<Object> format,
      Environment environment,
      FreeSpace space,
      StoreScrub scrub,
      Consumer<IOException> failPeer)
      throws IOException {
    this.format = format;
    this.environment = environment;
    this.files = (PeerFiles) environment.storage().get();
    this.stores = new StoreDirectories(files.states(), format);
    this.space = space;
    this.scrub = scrub;
    this.failPeer = failPeer;
  }

  // Taking a snapshot.

  @Override
  public SnapshotMeta take(CapturedState state, Bytes configuration) throws IOException {
    LayeredMap map = format.mapOf(state.machineState());
    if (hasFailed || (map.store().isAttached() && stores.find(map).isEmpty())) {
      throw new IOException("The store of the state has failed or has been replaced.");
    }
    boolean isFirstFlush = !map.store().isAttached();
    Store store;
    Metadata metadata;
    try {
      store = stores.storeOf(map, ConfigurationFormat.groupOf(configuration));
      unnamed = Optional.of(store.number());
      metadata = flush(store, state, configuration);
    } catch (IOException e) {
      hasFailed = true;
      failPeer.accept(e);
      Optional<Store> created = stores.find(map).filter(_ -> isFirstFlush);
      if (created.isPresent()) {
        // No snapshot names the store, and each restart would add another one to a full disk.
        stores.delete(created.get().number());
      }
      throw e;
    }
    SnapshotMeta meta = writeFile(store.number(), metadata);
    unnamed = Optional.empty();
    return meta;
  }

  private Metadata flush(Store store, CapturedState state, Bytes configuration) throws IOException {
    LayeredMap map = format.mapOf(state.machineState());
    var content = new ByteArrayOutputStream();
    var reference = new Reference(store.number(), store.creator(), map.sum());
    var runtime = state.runtime();
    var notifications = store.notifications().update(runtime.notifications());
    var withoutValues =
        runtime.withNotifications(NotificationBuffer.startingAfter(runtime.lastPublished()));
    SnapshotContent.write(
        new CapturedState(state.position(), state.machineState(), state.sessions(), withoutValues),
        new Local((_, out) -> reference.writeTo(out), _ -> map),
        content);
    var metadata =
        new Metadata(
            store.creator(),
            state.position(),
            configuration,
            Bytes.wrap(content.toByteArray()),
            notifications.contents());
    map.flush(metadata.encode(), notifications.chunks());
    return metadata;
  }

  private SnapshotMeta writeFile(long store, Metadata metadata) throws IOException {
    Bytes content = metadata.snapshot();
    // The peer discards its log for this snapshot, so the snapshot must be readable.
    SnapshotContent.skipHeader(streamOf(content));
    try (var file = files.write(metadata.position(), metadata.configuration())) {
      file.write(content.array(), content.offset(), content.size());
      SnapshotMeta meta = file.commit();
      storeNumbers.put(meta.id(), store);
      return meta;
    }
  }

  private static InputStream streamOf(Bytes content) {
    return new ByteArrayInputStream(content.array(), content.offset(), content.size());
  }

  // Loading a snapshot.

  @Override
  public Loaded load(SnapshotMeta meta) throws IOException {
    try {
      return receive(meta);
    } catch (SnapshotException unreadable) {
      SnapshotMeta rewritten = rewrite(meta).orElseThrow(() -> unreadable);
      environment
          .warnings()
          .accept(
              "has rewritten its snapshot from the copy in its store. Check this node's disk. The"
                  + " former file was unusable: "
                  + unreadable.getMessage());
      return receive(rewritten);
    }
  }

  /** Writes the file of a snapshot again, or that of a later one, if a store has its content. */
  private Optional<SnapshotMeta> rewrite(SnapshotMeta lost) throws IOException {
    GroupId group = ConfigurationFormat.groupOf(lost.configuration());
    for (var store : stores.readMetadata().entrySet()) {
      Metadata copy = store.getValue();
      boolean isSame =
          copy.position().equals(lost.position())
              && Checksum.of(copy.snapshot()) == lost.checksum();
      boolean isLater =
          copy.position().index().isAfter(lost.position().index())
              && ConfigurationFormat.groupOf(copy.configuration()).equals(group);
      if (isSame || isLater) {
        return Optional.of(writeFile(store.getKey(), copy));
      }
    }
    return Optional.empty();
  }

  @Override
  public Loaded receive(SnapshotMeta meta) throws IOException {
    State state;
    try (var file = files.read(meta.id())) {
      var content = environment.cancellationFlag().wrap(new SnapshotInputStream(file));
      state = read(content, in -> readMap(meta, in));
    } catch (Superseded later) {
      var metadata = Metadata.decode(later.flushed.metadata());
      var map = LayeredMap.of(later.store.content(), later.flushed.sum());
      State laterState =
          withNotifications(read(streamOf(metadata.snapshot()), _ -> map), later.store);
      return new Loaded(writeFile(later.store.number(), metadata), laterState);
    }
    Store store = stores.find(format.mapOf(state.machineState())).orElseThrow();
    if (!store.isImported()) {
      return new Loaded(meta, withNotifications(state, store));
    }
    try {
      var metadata = flush(store, state.at(meta.position()), meta.configuration());
      var replacement = new Loaded(writeFile(store.number(), metadata), state);
      storeNumbers.put(meta.id(), store.number());
      return replacement;
    } catch (IOException | RuntimeException e) {
      stores.delete(store.number());
      throw e;
    }
  }

  private static State withNotifications(State state, Store store) throws IOException {
    var metadata = Metadata.decode(store.content().flushed().orElseThrow().metadata());
    var buffer = store.notifications().load(metadata.notifications(), store.content());
    return new State(
        state.machineState(), state.sessions(), state.runtime().withNotifications(buffer));
  }

  private State read(InputStream in, DiskFormat.MapReader reader) throws IOException {
    return SnapshotContent.read(
        new Local(MapStream::write, reader), environment.supportedVersion(), in);
  }

  private LayeredMap readMap(SnapshotMeta meta, InputStream in) throws IOException {
    var data = new DataInputStream(in);
    byte[] magic = data.readNBytes(Integer.BYTES);
    return switch (magic.length < Integer.BYTES ? 0 : ByteBuffer.wrap(magic).getInt()) {
      case Reference.MAGIC -> {
        Reference reference = Reference.readFrom(data);
        storeNumbers.put(meta.id(), reference.store());
        yield new ReferencedStore(stores, reference).open(meta, environment.cancellationFlag());
      }
      case MapStream.MAGIC ->
          stores.importFrom(data, ConfigurationFormat.groupOf(meta.configuration()));
      default ->
          throw new DiskState.Unavailable(
              "A state machine with its state in memory has written it, and an existing group"
                  + " can't switch to a DiskStateMachine. Run the former state machine, and copy"
                  + " its data to a new group.");
    };
  }

  // Background work.

  @Override
  public Optional<Duration> maintain() {
    space.update(files.states().volume());
    return stores
        .oldestOpen()
        .filter(_ -> !hasFailed)
        .flatMap(this::scrub)
        .filter(delay -> delay.compareTo(SPACE_INTERVAL) < 0)
        .or(() -> Optional.of(SPACE_INTERVAL));
  }

  /**
   * A finding restarts the peer, which then verifies the reopened store before it answers anything.
   * A temporary read error thus costs no data, and a corrupt store is replaced like a missing one.
   */
  private Optional<Duration> scrub(Store store) {
    try {
      return scrub.step(store.content());
    } catch (IOException finding) {
      try {
        stores.setSuspect(store.number(), true);
      } catch (IOException e) {
        finding.addSuppressed(e);
      }
      String location = stores.locationOf(store.number());
      failPeer.accept(
          new IOException(
              "The scrub has found damage in "
                  + location
                  + ". Check the disk. "
                  + finding.getMessage(),
              finding));
      return Optional.empty();
    }
  }

  // Deleting stores.

  @Override
  public void keepAside(SnapshotId id) {
    Optional.ofNullable(storeNumbers.get(id)).ifPresent(stores::keepAside);
  }

  /** Deletes the stores that none of the snapshots needs, unless one of these is unreadable. */
  @Override
  public void retain(Collection<SnapshotId> ids) throws IOException {
    storeNumbers.keySet().retainAll(ids);
    if (storeNumbers.keySet().containsAll(ids)) {
      var needed = new TreeSet<>(storeNumbers.values());
      unnamed.ifPresent(needed::add);
      stores.retain(needed);
    }
  }

  @Override
  public void close() throws IOException {
    stores.close();
  }

  /** The machine's format, with a replacement for the part that stands for the map. */
  private final class Local implements SnapshotFormat<Object> {
    private final DiskFormat.MapWriter writer;
    private final DiskFormat.MapReader reader;

    Local(DiskFormat.MapWriter writer, DiskFormat.MapReader reader) {
      this.writer = writer;
      this.reader = reader;
    }

    @Override
    public void write(Object state, OutputStream out) throws IOException {
      format.write(state, out, writer);
    }

    @Override
    public Object read(InputStream in) throws IOException {
      return format.read(in, reader);
    }
  }
}
