package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PipelineStage;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.replica.PinnedHandle;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.internal.store.schema.TimeMark;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The databases of event groups while they are restored. They belong to no peer yet, so a standby
 * can fill them long before its promotion chooses the ids, and the drill can test a restore with
 * the same code. The database of group 2 is the subdirectory {@code events-2} of each of that
 * group's directories, where a later process finds it again.
 *
 * <p>A group without directories is ignored. The methods block. Not thread-safe.
 */
public final class StagedGroups implements AutoCloseable {

  /** Ends the name of a database until it is complete. */
  private static final String UNFINISHED = ".unfinished";

  private final StoreFiles files;
  private final Map<Integer, List<Path>> directories;

  /** By their paths. */
  private final Map<Path, NewStore> open = new TreeMap<>();

  /**
   * Changes nothing yet.
   *
   * @param directories one for each replica of a group, by the group's number
   */
  public StagedGroups(StoreFiles files, Map<Integer, List<Path>> directories) {
    this.files = files;
    this.directories = new TreeMap<>(directories);
  }

  /**
   * Passes on the keys of one group of a backup, like {@link #readPages(int, Consumer)}. Meanwhile
   * the group takes {@link BackupDirectory#bytesOfGroup} in {@code scratch}.
   */
  public static void readPages(
      BackupDirectory backup,
      int group,
      StoreFiles files,
      Path scratch,
      Consumer<Mutations> pages,
      LongConsumer progress) {
    var staged = new StagedGroups(files, Map.of(group, List.of(scratch)));
    try {
      staged.fill(backup, group, progress);
      staged.readPages(group, pages);
    } finally {
      staged.discard(group);
    }
  }

  private List<Path> databasesOf(int group) {
    return directories.getOrDefault(group, List.of()).stream()
        .map(directory -> directory.resolve(Placement.groupName(group)))
        .toList();
  }

  private static Path unfinished(Path database) {
    return database.resolveSibling(database.getFileName() + UNFINISHED);
  }

  private boolean exists(Path database) {
    return open.containsKey(database)
        || files.listDirectories(database.getParent()).contains(database.getFileName().toString());
  }

  boolean includes(int group) {
    return directories.containsKey(group);
  }

  /** Whether each directory of a group has its database. */
  public boolean has(int group) {
    return databasesOf(group).stream().allMatch(this::exists);
  }

  /**
   * Replaces a group by that of a backup, durably. It reads each file once for all replicas.
   *
   * <p>RocksDB would open a table with a flipped bit, and a checksum is known only at the end of
   * its file. So no database is opened, or gets its name, before all files are verified.
   *
   * @param progress gets the size of each read, and may pause or throw
   * @throws BackupException if the backup is damaged
   */
  public void fill(BackupDirectory backup, int group, LongConsumer progress) {
    discard(group);
    var copies = databasesOf(group).stream().map(StagedGroups::unfinished).toList();
    if (copies.isEmpty()) {
      return;
    }
    copies.forEach(files::createDirectory);
    copyCheckpoint(backup, group, copies, progress);
    for (var copy : copies) {
      files.sync(copy);
      applyBatches(backup, group, copy);
    }
    progress.accept(backup.sizeOf(BackupManifest.batchesOf(group)));
    for (var database : databasesOf(group)) {
      files.rename(unfinished(database), database);
      files.sync(database.getParent());
    }
  }

  /**
   * Like {@link #fill}, but takes the files out of the backup instead of copying them, so it needs
   * no further space. It is for a backup that this process has just received and verified, on the
   * same file system. The group must have one directory, and the result is not durable.
   */
  public void moveFrom(BackupDirectory backup, int group) {
    var source = backup.root().orElseThrow().resolve(backup.folder());
    var database = databasesOf(group).get(0);
    files.createDirectory(database);
    for (var file : backup.manifest().checkpoints().get(group).files()) {
      files.rename(
          source.resolve(BackupManifest.fileOf(group, file)), database.resolve(file.name()));
    }
    applyBatches(backup, group, database);
  }

  /**
   * Each copy has a thread that writes a chunk while the next one is read. A further thread syncs
   * the previous file meanwhile.
   */
  private void copyCheckpoint(
      BackupDirectory backup, int group, List<Path> copies, LongConsumer progress) {
    var writers = new TreeMap<Path, PipelineStage>();
    try (var syncs = new PipelineStage("restore-sync")) {
      copies.forEach(copy -> writers.put(copy, new PipelineStage("restore-copy")));
      for (var file : backup.manifest().checkpoints().get(group).files()) {
        backup.readChunks(
            BackupManifest.fileOf(group, file),
            chunk -> {
              forEach(writers, file.name(), target -> files.append(target, Bytes.wrap(chunk)));
              progress.accept(chunk.length);
            });
        writers.values().forEach(PipelineStage::await);
        syncs.start(() -> copies.forEach(copy -> files.sync(copy.resolve(file.name()))));
      }
      syncs.await();
    } finally {
      writers.values().forEach(PipelineStage::close);
    }
  }

  private static void forEach(Map<Path, PipelineStage> writers, String file, Consumer<Path> task) {
    writers.forEach((copy, writer) -> writer.start(() -> task.accept(copy.resolve(file))));
  }

  /** Takes a checkpoint to the instant of the backup. Their running hash shows that both fit. */
  private void applyBatches(BackupDirectory backup, int group, Path copy) {
    try (var store = new NewStore(files, copy)) {
      var end = backup.positions().get(group);
      Supplier<BatchPosition> reached = () -> store.stored().position().orStartOf(end.group());
      backup.readBatches(group, batch -> store.write(batch, reached.get().after(List.of(batch))));
      if (!reached.get().equals(end)) {
        throw new StorageEngine.Damaged(
            "The files of "
                + Placement.groupName(group)
                + " do not lead to the last batch that the backup names.");
      }
      store.flush();
    }
  }

  /** Replaces a group by an empty one. */
  public void create(int group) {
    discard(group);
    for (var database : databasesOf(group)) {
      open.put(database, new NewStore(files, database));
    }
  }

  /** Deletes a group, also an unfinished one. */
  public void discard(int group) {
    for (var database : databasesOf(group)) {
      close(database);
      files.delete(unfinished(database));
      if (exists(database)) {
        // An interrupted deletion must not leave a part of the files under the name.
        files.rename(database, unfinished(database));
        files.sync(database.getParent());
        files.delete(unfinished(database));
      }
    }
  }

  /**
   * The databases of a group, in the order of its directories.
   *
   * @throws BackupException if one is missing
   */
  public List<NewStore> replicasOf(int group) {
    return databasesOf(group).stream().map(this::store).toList();
  }

  private NewStore store(Path database) {
    if (!exists(database)) {
      throw new BackupException(
          BackupException.Reason.REFUSED,
          "[" + database + "] is missing. Empty the data directory, and repeat the restore.");
    }
    return open.computeIfAbsent(database, path -> new NewStore(files, path));
  }

  /** Changes all replicas of a group. */
  public void write(int group, Mutations changes) {
    replicasOf(group).forEach(store -> store.write(changes));
  }

  /** Makes all writes durable. */
  public void flush() {
    open.values().forEach(NewStore::flush);
  }

  /** Passes on all keys of a group, as pages of puts in ascending order. */
  public void readPages(int group, Consumer<Mutations> pages) {
    var store = replicasOf(group).get(0);
    var page = store.page(Bytes.EMPTY, PinnedHandle.PAGE_BYTES);
    for (; page.puts().size() > 0; page = store.page(page.nextKey(), PinnedHandle.PAGE_BYTES)) {
      pages.accept(page.puts());
    }
  }

  /**
   * Reads all groups together. The reader gets a handle for each, in the order of their numbers.
   */
  public <T> T readAll(Function<List<ReadHandle>, T> reader) {
    return readAll(directories.keySet().iterator(), new ArrayList<>(), reader);
  }

  private <T> T readAll(
      Iterator<Integer> rest, List<ReadHandle> handles, Function<List<ReadHandle>, T> reader) {
    if (!rest.hasNext()) {
      return reader.apply(handles);
    }
    return replicasOf(rest.next())
        .get(0)
        .read(
            handle -> {
              handles.add(handle);
              return readAll(rest, handles, reader);
            });
  }

  /** The databases of a group that {@link #adopt} has not moved yet. */
  List<NewStore> notAdopted(int group) {
    return databasesOf(group).stream().filter(this::exists).map(this::store).toList();
  }

  /**
   * The highest offset that the former cluster can have assigned by now, also after the backup, as
   * far as these groups tell. The clock alone is no such bound, because offsets may be ahead of it.
   */
  public long offsetBound(long nowMicros) {
    return directories.keySet().stream()
        .flatMap(group -> notAdopted(group).stream())
        .mapToLong(store -> store.read(handle -> boundOf(handle, nowMicros)))
        .reduce(0, Math::max);
  }

  private static long boundOf(ReadHandle handle, long nowMicros) {
    var handover = WriterHandover.read(handle);
    long discarded = TimeMark.readLast(handle).map(mark -> mark.boundAt(nowMicros)).orElse(0L);
    return Math.max(Math.max(handover.lastOffset(), handover.ceiling()), discarded);
  }

  /**
   * Makes a group assign only offsets above {@code atLeast}, and above its own {@link
   * #offsetBound}. Otherwise a projection that resumes from an old offset would skip new events.
   */
  public void raiseCeiling(int group, long atLeast, long nowMicros) {
    for (var store : notAdopted(group)) {
      long own = store.read(handle -> boundOf(handle, nowMicros));
      store.write(WriterHandover.raiseCeiling(Math.max(atLeast, own)));
    }
  }

  /**
   * Makes a database the replica of a peer in a new group, by a rename. Does nothing if an earlier
   * call has done so.
   *
   * @param directory one of the group's
   */
  public void adopt(int group, Path directory, Path dataDirectory, PeerId peer, GroupId id) {
    var name = Placement.groupName(group);
    var database = directory.resolve(name);
    if (exists(database)) {
      store(database).adoptAs(dataDirectory, name, peer, id);
      open.remove(database);
    }
  }

  private void close(Path database) {
    var store = open.remove(database);
    if (store != null) {
      store.close();
    }
  }

  /** Writes since the last {@link #flush} may be lost. */
  @Override
  public void close() {
    new ArrayList<>(open.keySet()).forEach(this::close);
  }
}
