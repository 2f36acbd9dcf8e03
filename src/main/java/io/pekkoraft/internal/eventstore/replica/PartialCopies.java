package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.CopyPart.Position;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/**
 * The unfinished copies that this node receives, at most one for each replica. A leader sends a
 * copy of all its data, in parts, to a replica that is too far behind to catch up from the Raft
 * log.
 *
 * <p>Guarded by the monitor of its {@link Database}, which only {@link #receive} and {@link
 * #positionOf} take themselves.
 */
final class PartialCopies {
  private final Database database;
  private final Executor background;
  private final Map<String, PartialCopy> copies = new TreeMap<>();

  PartialCopies(Database database, Executor background) {
    this.database = database;
    this.background = background;
  }

  void load(StorageEngine store, int range, byte[] firstValue) {
    var copy = PartialCopy.load(database, store, range, firstValue);
    copies.put(copy.name, copy);
  }

  /**
   * Takes a part that continues the partial copy of a replica. After the last part, the replica
   * switches to the copy. Until then, it keeps its data.
   *
   * @return empty if the copy is complete
   * @throws IllegalArgumentException if the part is damaged, which changes nothing
   */
  Optional<CopyCursor> receive(Replica replica, CopyPart part) {
    var name = replica.name();
    var hasData = !part.steps().isEmpty() || !part.pages().isEmpty();
    var added = hasData ? add(name, part) : Optional.<PartialCopy>empty();
    synchronized (database) {
      if (part.isLast() && added.isPresent() && copies.remove(name, added.get())) {
        added.get().close();
        var complete = part.source().withRange(added.get().range).withCopy(true);
        database.catalog().switchToCopy(replica, complete);
        return Optional.empty();
      }
      dropIfOvertaken(name);
    }
    var total = part.totalBytes();
    var cursor =
        find(name)
            .map(copy -> copy.cursor(total))
            .orElseGet(() -> new CopyCursor(Position.START.encode(), 0, total, total));
    added.ifPresent(copy -> background.execute(() -> writePages(copy)));
    return Optional.of(cursor);
  }

  /** Returns the copy that has taken the part. */
  private Optional<PartialCopy> add(String name, CopyPart part) {
    var pages = part.pages().stream().map(CompressedPage::decompress).toList();
    var nextKey = part.from().nextKey();
    for (var page : pages) {
      nextKey = page.requireSortedPuts(nextKey);
    }
    var from = part.from();
    if (from.equals(Position.START)) {
      from = new Position(part.history(), Bytes.EMPTY);
      begin(name, from);
    }
    var copy = find(name);
    return copy.isPresent() && copy.get().add(from, part, pages, nextKey) ? copy : Optional.empty();
  }

  private void begin(String name, Position at) {
    synchronized (database) {
      drop(name);
      copies.put(name, PartialCopy.begin(database, name, database.ranges().allocate(), at));
    }
    database.flush();
  }

  private static void writePages(PartialCopy copy) {
    try {
      copy.writePages();
    } catch (StoreException e) {
      // The database has failed, and has told the peers.
    }
  }

  /** How far the copy of a replica has got, if it has one. */
  Optional<Position> positionOf(String name) {
    return database.call(store -> find(name).map(PartialCopy::position));
  }

  private Optional<PartialCopy> find(String name) {
    synchronized (database) {
      return Optional.ofNullable(copies.get(name));
    }
  }

  void drop(String name) {
    var copy = copies.remove(name);
    if (copy != null) {
      copy.close();
      database.ranges().delete(copy.range, changes -> {});
    }
  }

  /**
   * Drops an unfinished copy once the replica has passed it by applying the log. The copy may still
   * hold events that were deleted since, and erasure would miss them.
   */
  void dropIfOvertaken(String name) {
    var copy = copies.get(name);
    if (copy != null && database.catalog().get(name).lastBatch() >= copy.durableBatch()) {
      drop(name);
    }
  }

  void dropIdle(long nowNanos) {
    List.copyOf(copies.values()).stream()
        .filter(copy -> copy.hasExpired(nowNanos))
        .forEach(copy -> drop(copy.name));
  }

  Set<String> names() {
    return copies.keySet();
  }

  List<Integer> ranges() {
    return copies.values().stream().map(copy -> copy.range).toList();
  }
}
