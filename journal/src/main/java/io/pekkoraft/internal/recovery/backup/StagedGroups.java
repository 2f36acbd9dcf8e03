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
 * Holds the RocksDB databases of event groups (the Raft groups that store the event store's
 * entities) while they are being restored from a backup.
 *
 * <p>A staged database does not belong to a Raft peer yet; {@link #adopt} turns it into a replica
 * at the end. A standby (a restore that keeps applying the newest writes) can therefore fill the
 * databases long before an operator promotes it to a running cluster, which is when the ids of the
 * new groups are chosen. Commands that only read a backup, such as an export or the restore drill
 * (a test restore), use the same code and never adopt the databases.
 *
 * <p>The caller gives each group one directory for each replica that is restored. The replica's
 * database is a subdirectory with the group's name, such as {@code events-2}, so a later process
 * can find it again. Changes to a group that has no directories are ignored.
 *
 * <p>The methods block. This class is not thread-safe.
 */
public final class StagedGroups implements AutoCloseable {

  /**
   * The suffix of a database's directory name while the database is incomplete, because {@link
   * #fill} is filling it or {@link #discard} is deleting it.
   */
  private static final String UNFINISHED = ".unfinished";

  private final StoreFiles files;
  private final Map<Integer, List<Path>> directories;

  /** The open databases, keyed by path. */
  private final Map<Path, NewStore> open = new TreeMap<>();

  /**
   * Creates the object without accessing any files.
   *
   * @param directories for each group number, the directories that hold the group's databases, one
   *     for each replica
   */
  public StagedGroups(StoreFiles files, Map<Integer, List<Path>> directories) {
    this.files = files;
    this.directories = new TreeMap<>(directories);
  }

  /**
   * Passes all keys of one group of a backup to {@code pages}, like {@link #readPages(int,
   * Consumer)}. The group is temporarily restored into {@code scratch}, where it occupies about
   * {@link BackupDirectory#bytesOfGroup} bytes.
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

  /** Returns true if the group's database exists in each of the group's directories. */
  public boolean has(int group) {
    return databasesOf(group).stream().allMatch(this::exists);
  }

  /**
   * Durably replaces the databases of a group with the group's data from a backup. For each group,
   * the backup contains a checkpoint (a point-in-time copy of the RocksDB files) and the batches of
   * writes that follow the checkpoint. Each checkpoint file is read only once for all replicas.
   *
   * <p>No database is opened or renamed to its final name until all checkpoint files have been
   * verified. RocksDB would open a table file with a flipped bit without an error, and the checksum
   * of a file is known only after the whole file has been read.
   *
   * @param progress is called with the number of bytes after each read from a checkpoint file, and
   *     once for all batches together. It may block to slow the restore down, or throw to cancel it
   * @throws BackupException if a file that is read from the backup is corrupt
   * @throws StorageEngine.Damaged if the checkpoint and the batches do not belong together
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
   * Works like {@link #fill}, but moves the files out of the backup instead of copying them, so
   * that no additional disk space is needed. Use this method only for a backup that this process
   * has just received and verified, and that is on the same file system as the group's directory.
   * The group must have exactly one directory, and the result is not durable.
   */
  public void moveFrom(BackupDirectory backup, int group) {
    var source = backup.root().orElseThrow().resolve(backup.folder());
    var database = databasesOf(group).get(0);
    files.createDirectory(database);
    for (var file : backup.manifest().checkpoints().get(group).files()) {
      files.rename(
          source.resolve(BackupManifest.fileOf(group, file.name())), database.resolve(file.name()));
    }
    applyBatches(backup, group, database);
  }

  /**
   * Copies the files of a group's RocksDB checkpoint from the backup into each directory in {@code
   * copies}. Each directory has its own thread, which writes one chunk while the next chunk is
   * being read. Meanwhile, another thread syncs the previous file.
   */
  private void copyCheckpoint(
      BackupDirectory backup, int group, List<Path> copies, LongConsumer progress) {
    var writers = new TreeMap<Path, PipelineStage>();
    try (var syncs = new PipelineStage("restore-sync")) {
      copies.forEach(copy -> writers.put(copy, new PipelineStage("restore-copy")));
      for (var file : backup.manifest().checkpoints().get(group).files()) {
        backup.readChunks(
            BackupManifest.fileOf(group, file.name()),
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

  /**
   * Brings a copied checkpoint forward to the instant of the backup by applying the write batches
   * that the backup stores after the checkpoint. The resulting {@link BatchPosition} includes a
   * running hash of the batches, so comparing it with the position that the {@link BackupManifest}
   * records shows that the checkpoint and the batches belong together.
   */
  private void applyBatches(BackupDirectory backup, int group, Path copy) {
    try (var store = new NewStore(files, copy)) {
      var end = SavedEventGroups.positions(backup.positions()).get(group);
      Supplier<BatchPosition> reached = () -> store.stored().position().orStartOf(end.group());
      backup.readBatches(
          group,
          bytes -> {
            var batch = Mutations.parse(bytes);
            store.write(batch, reached.get().after(List.of(batch)));
          });
      if (!reached.get().equals(end)) {
        throw new StorageEngine.Damaged(
            "The files of "
                + Placement.groupName(group)
                + " do not match the backup's manifest: restoring them does not reach the last"
                + " batch of writes that the manifest records.");
      }
      store.flush();
    }
  }

  /** Replaces the databases of a group with empty databases. */
  public void create(int group) {
    discard(group);
    for (var database : databasesOf(group)) {
      open.put(database, new NewStore(files, database));
    }
  }

  /** Deletes the databases of a group, including incomplete databases. */
  public void discard(int group) {
    for (var database : databasesOf(group)) {
      close(database);
      files.delete(unfinished(database));
      if (exists(database)) {
        // Rename the database first, so that an interrupted deletion cannot leave a partial
        // database under its final name.
        files.rename(database, unfinished(database));
        files.sync(database.getParent());
        files.delete(unfinished(database));
      }
    }
  }

  /**
   * Returns the databases of a group in the order of the group's directories, and opens them if
   * necessary.
   *
   * @throws BackupException if a database is missing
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

  /**
   * Applies the changes to every database of a group. The changes are durable after the next {@link
   * #flush}.
   */
  public void write(int group, Mutations changes) {
    replicasOf(group).forEach(store -> store.write(changes));
  }

  /** Makes all writes durable. */
  public void flush() {
    open.values().forEach(NewStore::flush);
  }

  /**
   * Passes all keys of a group with their values to {@code pages}, in ascending key order. Each
   * page consists of put operations.
   */
  public void readPages(int group, Consumer<Mutations> pages) {
    var store = replicasOf(group).get(0);
    var page = store.page(Bytes.EMPTY, PinnedHandle.PAGE_BYTES);
    for (; page.puts().size() > 0; page = store.page(page.nextKey(), PinnedHandle.PAGE_BYTES)) {
      pages.accept(page.puts());
    }
  }

  /**
   * Calls {@code reader} with one read handle for each group, in the order of the group numbers,
   * and returns the reader's result.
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
        .read(handle -> {
          handles.add(handle);
          return readAll(rest, handles, reader);
        });
  }

  /** Returns the databases of a group that {@link #adopt} has not moved yet. */
  List<NewStore> notAdopted(int group) {
    return databasesOf(group).stream().filter(this::exists).map(this::store).toList();
  }

  /**
   * Returns the offset above which the restored cluster must start, so that it does not reuse
   * offsets of the former cluster. The result takes only the groups that are staged here into
   * account. An offset is a position in the order of all writes to the event store. The former
   * cluster is the cluster from which the backup was taken, and it may have kept writing until
   * {@code nowMicros}.
   *
   * <p>Offsets are derived from the clock. Normally, new offsets are therefore higher than those of
   * the writes that followed the backup, and the result only needs to be at least as high as the
   * offsets in the backup. After a clock fault, however, a group's offsets may stay ahead of the
   * clock, and the group stores this difference (see {@link TimeMark}). The result is then also at
   * least the offset for {@code nowMicros} plus the difference. It cannot allow for a difference
   * that arose only after the backup.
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
   * Ensures that a restored group assigns only offsets above both {@code atLeast} and the group's
   * own {@link #offsetBound}. Otherwise, a projection that resumes from an offset of the former
   * cluster would skip new events.
   */
  public void raiseCeiling(int group, long atLeast, long nowMicros) {
    for (var store : notAdopted(group)) {
      long own = store.read(handle -> boundOf(handle, nowMicros));
      store.write(WriterHandover.raiseCeiling(Math.max(atLeast, own)));
    }
  }

  /**
   * Turns a staged database into the replica of {@code peer} in the new group {@code id}, and moves
   * it into {@code dataDirectory} by renaming it. Does nothing if an earlier call has already moved
   * the database.
   *
   * @param directory the directory that contains the database. It must be one of the group's
   *     directories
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

  /** Closes all open databases. Writes since the last {@link #flush} may be lost. */
  @Override
  public void close() {
    new ArrayList<>(open.keySet()).forEach(this::close);
  }
}
