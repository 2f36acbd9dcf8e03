package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * A temporary directory into which the command-line tool restores event groups (the Raft groups
 * that store the event store's entities) in order to read them, for example for an export. RocksDB
 * can read only local files, so reading even one entity from a backup requires a local copy of the
 * entity's whole group.
 *
 * <p>The copy may contain deleted data that the cluster has physically removed from its files since
 * the backup. Such data must not return to the disk of a serving node, so only the command-line
 * tool uses such a directory. The caller creates the directory, and deletes it afterwards.
 *
 * @param requireRoom is called with the number of bytes that are about to be written, and throws if
 *     the disk does not have that much free space
 */
public record ScratchArea(StoreFiles files, Path directory, LongConsumer requireRoom) {
  /**
   * Returns a {@link StagedGroups} that keeps the event groups numbered {@code first} to {@code
   * last}, inclusive, in this directory. The caller must close the result, even after a failure.
   */
  public StagedGroups groups(int first, int last) {
    var places = new TreeMap<Integer, List<Path>>();
    IntStream.rangeClosed(first, last).forEach(group -> places.put(group, List.of(directory)));
    return new StagedGroups(files, places);
  }
}
