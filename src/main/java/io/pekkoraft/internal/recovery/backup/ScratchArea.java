package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * A temporary directory in which a command restores event groups in order to read them. RocksDB
 * reads only local files, so even one entity of an archive needs a copy of its whole group.
 *
 * <p>The copy has data that the cluster may have erased since, so no serving node ever has such a
 * directory. The caller creates the directory, and deletes it afterwards.
 *
 * @param requireRoom gets a number of bytes that are about to be written, and throws if the disk
 *     does not have that much free space
 */
public record ScratchArea(StoreFiles files, Path directory, LongConsumer requireRoom) {
  /** The places of the groups from {@code first} to {@code last}. Close the result in any case. */
  public StagedGroups groups(int first, int last) {
    var places = new TreeMap<Integer, List<Path>>();
    IntStream.rangeClosed(first, last).forEach(group -> places.put(group, List.of(directory)));
    return new StagedGroups(files, places);
  }
}
