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
 * The directory of a replica, {@code state/<group>.<peer>}. It holds numbered generations of the
 * replica's database, of which the highest is live. So each change of the live data is one rename,
 * and a power cut leaves either the old or the new state.
 *
 * <pre>
 *   1767000000000/              a generation
 *   checkpoint-1767000360000/   a {@link Checkpoint}, for another node or a backup
 *   copy/                       an {@link UnfinishedCopy} from another node
 *   damaged-1766000000000/      a generation in the {@link Quarantine}
 *   unused/                     a generation before its first or after its last rename
 * </pre>
 *
 * Numbers begin at the wall clock's milliseconds, so that none is used again after the directory
 * was deleted. Any thread may ask for a path; the other methods are for one thread at a time.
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
   * @param store the directory {@code state}
   */
  ReplicaDirectory(StoreFiles files, Path store, String group, PeerId peer, SystemClock clock) {
    if (group.contains(".")) {
      throw new IllegalArgumentException("The name of an event group has a dot: " + group);
    }
    this.files = files;
    this.clock = clock;
    this.path = store.resolve(group + "." + peer);
  }

  /** Makes something of the group and the peer of each replica's directory. */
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

  /** The live generation; empty if the replica has no database. */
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
   * Deletes the generations that are not live. The first sync completes the rename of a process
   * that was killed, which a power cut could otherwise undo after the former generation is gone.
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

  /** Durably makes a closed database the live one, and returns its generation. */
  long promote(Path database) {
    var number = newNumber();
    files.createDirectory(path);
    files.rename(database, databasePath(number));
    files.sync(path);
    return number;
  }

  /** Durably moves the live generation, which is closed, out of use, and returns its new path. */
  Path quarantine(long number) {
    var target = path.resolve(DAMAGED + number);
    files.rename(databasePath(number), target);
    files.sync(path);
    return target;
  }

  /** Durably deletes the live generation, which is closed. A crash leaves all of it or nothing. */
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
