package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.files.ChecksummedFile;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.eventstore.rocksdb.RocksFiles;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a damaged storage engine aside, so that the node continues with an empty one. Its peers
 * keep their logs and votes, find that their checkpoints lack the data, and get copies.
 *
 * <p>The whole engine moves, because all replicas share its tables, and deleting a range reads
 * them. Nothing is deleted at that point: the other nodes may be damaged too.
 *
 * <p>An engine that was only outvoted has valid checksums, and may be right. It stays until it is
 * released, by an operator or by an erasure. Thread-safe; the methods block.
 */
public final class Quarantine {
  private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);
  private static final String PREFIX = StorageEngine.DIRECTORY + "-damaged-";

  /** Holds the two times of the {@link PendingErasure} of the files, in ISO 8601. */
  private static final String OUTVOTED = "OUTVOTED";

  private static final String GUIDE = "\"The event store is damaged\" in docs/operations/disks.md";

  /** The copies are as large as the files that they replace, and compactions need space too. */
  private static final int REFILL_SPACE_FACTOR = 2;

  private final Path directory;
  private final LongSupplier spareBytes;
  private volatile BooleanSupplier isReplicated = () -> false;

  Quarantine(Path directory, LongSupplier spareBytes) {
    this.directory = directory.toAbsolutePath();
    this.spareBytes = spareBytes;
  }

  /** A damaged engine stays in place, and is refused, unless other nodes have replicas. */
  public void enableIf(BooleanSupplier hasOtherReplicas) {
    isReplicated = hasOtherReplicas;
  }

  StorageEngine open(Function<Path, StorageEngine> opener) {
    try {
      return opener.apply(directory);
    } catch (StorageEngine.Damaged damage) {
      if (!isReplicated.getAsBoolean()) {
        throw new StorageEngine.Failure(
            damage.getMessage()
                + " No other node has a replica, so keep this directory. Restore a backup into a"
                + " new one, or see "
                + GUIDE
                + ".",
            null);
      }
      moveAside(damage);
      return opener.apply(directory);
    }
  }

  private void moveAside(StorageEngine.Damaged damage) {
    var target = directory.resolveSibling(PREFIX + System.currentTimeMillis());
    try {
      Files.move(directory, target, StandardCopyOption.ATOMIC_MOVE);
      DataDirectory.sync(directory.getParent());
    } catch (IOException e) {
      throw new StorageEngine.Failure(
          damage.getMessage() + " It can't be moved aside: " + e + ". Replace this node.", e);
    }
    LOG.error(
        "{} This node gets new copies from the other replicas, and keeps the files in [{}]. Check"
            + " its disk and memory.",
        damage.getMessage(),
        target);
  }

  /** The names of the directories that were moved aside, the oldest first. */
  public List<String> names() {
    var names = directory.getParent().toFile().list((parent, name) -> name.startsWith(PREFIX));
    if (names == null && !Files.notExists(directory.getParent())) {
      throw new StoreException(
          "[" + directory.getParent() + "] can't be listed. Check the disk and the permissions.");
    }
    return names == null ? List.of() : Stream.of(names).sorted().toList();
  }

  /** Call it before the engine is marked as damaged. */
  void markOutvoted(PendingErasure pending) {
    try {
      new ChecksummedFile(directory.resolve(OUTVOTED))
          .write(pending.since() + " " + pending.latestMark());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path markOf(String name) {
    return directory.resolveSibling(name).resolve(OUTVOTED);
  }

  /** The {@link #names} of the outvoted engines that are not released. */
  public List<String> outvoted() {
    return names().stream().filter(name -> !Files.notExists(markOf(name))).toList();
  }

  /** The deleted data that the {@link #outvoted} engines may have. */
  Optional<PendingErasure> pendingErasure() {
    return outvoted().stream()
        .flatMap(name -> pendingIn(name).stream())
        .reduce(PendingErasure::withTimesOf);
  }

  private Optional<PendingErasure> pendingIn(String name) {
    try {
      return new ChecksummedFile(markOf(name))
          .read()
          .map(text -> text.split(" "))
          .map(
              times -> new PendingErasure(Instant.parse(times[0]), Instant.parse(times[1]), false));
    } catch (ChecksummedFile.Damaged e) {
      return Optional.of(
          PendingErasure.at(Instant.ofEpochMilli(Long.MAX_VALUE))); // An unknown age.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Lets the outvoted engines be deleted like damaged ones, and returns their names.
   *
   * @param cause for the log, such as "An operator"
   */
  public List<String> release(String cause) {
    var names = outvoted();
    for (var name : names) {
      try {
        Files.deleteIfExists(markOf(name));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      LOG.warn("{} has released the outvoted files in [{}], so they will be deleted.", cause, name);
    }
    return names;
  }

  /** The damage of the engine in place, or else of the last one that awaits the refill. */
  public Optional<String> problem(List<String> awaitingRefill) {
    return RocksFiles.mark(directory)
        .map(reason -> "Its event store has stopped: " + reason + ". See ")
        .or(
            () ->
                awaitingRefill.stream()
                    .reduce((older, newer) -> newer)
                    .map(
                        name ->
                            "Its event store is being refilled: "
                                + RocksFiles.mark(directory.resolveSibling(name))
                                    .orElse("it was damaged")
                                + ". If this lasts, start any node that is down, keep ["
                                + name
                                + "], and see "))
        .map(text -> text + GUIDE + ".");
  }

  /** Whether the new copies may not fit beside the files that were moved aside. */
  public boolean isShortOfSpace() {
    var bytes = names().stream().flatMap(this::filesOf).mapToLong(File::length).sum();
    return spareBytes.getAsLong() < REFILL_SPACE_FACTOR * bytes;
  }

  private Stream<File> filesOf(String name) {
    return Stream.ofNullable(directory.resolveSibling(name).toFile().listFiles())
        .flatMap(Stream::of);
  }

  public void delete(String name) {
    try {
      for (var file : filesOf(name).toList()) {
        Files.delete(file.toPath());
      }
      Files.delete(directory.resolveSibling(name));
      DataDirectory.sync(directory.getParent());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    LOG.info("Deleted [{}], because each group has a quorum of sound replicas.", name);
  }

  /** Keeps a replica from founding an empty group while its data may still be here. */
  void requireEmpty(String replica) {
    if (!names().isEmpty()) {
      throw new StoreException(
          "Replica "
              + replica
              + " does not found an empty group, because "
              + names()
              + " may hold the last copy of its data. See "
              + GUIDE
              + ".");
    }
  }
}
