package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Manages the directory of one replica, {@code state/<group>.<peer>}. The directory contains
 * numbered databases, and the database with the highest number is the <em>live</em> database, which
 * the replica currently uses. Replacing or removing the live database therefore takes a single
 * rename, and a power failure leaves either the old or the new state.
 *
 * <pre>
 *   1767000000000/              a database
 *   checkpoint-1767000360000/   a {@link Checkpoint}, for another node or a backup
 *   copy/                       an {@link UnfinishedCopy} from another node
 *   damaged-1766000000000/      a database in the {@link Quarantine}
 *   unused/                     a database that is being built or deleted
 * </pre>
 *
 * <p>A new number is at least the current wall-clock time in milliseconds, so that numbers are not
 * reused after the directory has been deleted. Any thread may call the methods that only compute a
 * path. The other methods must be called by one thread at a time.
 */
final class ReplicaDirectory {
  static final String DAMAGED = "damaged-";
  private static final String CHECKPOINT = "checkpoint-";
  private static final Pattern NAME = Pattern.compile("[\\w-]+\\.[\\w.-]+");

  private final StoreFiles files;
  private final SystemClock clock;
  private final Path path;
  private long lastNumber;

  /**
   * Creates the object for a replica's directory, without accessing the disk.
   *
   * @param store the {@code state} directory, which holds the directories of the node's replicas
   */
  ReplicaDirectory(StoreFiles files, Path store, String group, PeerId peer, SystemClock clock) {
    if (group.contains(".")) {
      throw new IllegalArgumentException("The name of an event group has a dot: " + group);
    }
    this.files = files;
    this.clock = clock;
    this.path = store.resolve(group + "." + peer);
  }

  /**
   * Lists the replica directories in {@code store}, and returns the result of applying {@code map}
   * to the group name and the peer id of each directory.
   */
  static <T> List<T> list(StoreFiles files, Path store, BiFunction<String, PeerId, T> map) {
    return files.listDirectories(store).stream()
        .filter(NAME.asMatchPredicate())
        .map(name -> name.split("\\.", 2))
        .map(parts -> map.apply(parts[0], PeerId.of(parts[1])))
        .toList();
  }

  Path path() {
    return path;
  }

  Path databasePath(long number) {
    return path.resolve(Long.toString(number));
  }

  Path checkpoint(long id) {
    return path.resolve(CHECKPOINT + id);
  }

  Path copy() {
    return path.resolve("copy");
  }

  Path unused() {
    return path.resolve("unused");
  }

  List<Long> checkpointIds() {
    return numbers(CHECKPOINT);
  }

  /** Returns the number of the live database, or empty if the replica has no database. */
  Optional<Long> live() {
    return numbers("").stream().max(Comparator.naturalOrder());
  }

  private List<Long> numbers(String prefix) {
    return files.listDirectories(path).stream()
        .filter(name -> name.matches(prefix + "\\d{1,18}"))
        .map(name -> Long.valueOf(name.substring(prefix.length())))
        .toList();
  }

  long newNumber() {
    var highest =
        Stream.of("", CHECKPOINT, DAMAGED)
            .flatMap(prefix -> numbers(prefix).stream())
            .reduce(lastNumber, Math::max);
    lastNumber = Math.max(highest + 1, clock.wallMicros() / 1000);
    return lastNumber;
  }

  /**
   * Deletes the numbered databases other than the live database, and the {@code unused} directory.
   *
   * <p>The method syncs the directories first, because a killed process may have left a rename that
   * is not yet durable. A power failure could otherwise undo that rename after the previous
   * database has been deleted.
   */
  void cleanUp() {
    if (files.list(path).isEmpty()) {
      return;
    }
    files.sync(path.getParent());
    files.sync(path);
    var live = live();
    for (var number : numbers("")) {
      if (number < live.orElseThrow()) {
        files.delete(databasePath(number));
      }
    }
    files.delete(unused());
    files.sync(path);
  }

  /**
   * Durably makes a closed database the live database by moving it into this directory, and returns
   * its new database number.
   */
  long promote(Path database) {
    var number = newNumber();
    files.createDirectory(path);
    files.rename(database, databasePath(number));
    files.sync(path);
    return number;
  }

  /**
   * Durably moves the live database to the {@link Quarantine}, and returns its new path. The
   * database must be closed.
   */
  Path quarantine(long number) {
    var target = path.resolve(DAMAGED + number);
    files.rename(databasePath(number), target);
    files.sync(path);
    return target;
  }

  /**
   * Durably deletes the live database, which must be closed. After a crash, the replica has either
   * the complete database or no database.
   */
  void remove(long number) {
    files.delete(unused());
    files.rename(databasePath(number), unused());
    cleanUp();
  }

  void deleteIfEmpty() {
    if (files.list(path).isEmpty()) {
      files.delete(path);
    }
  }
}
