package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.CopyPart.Position;
import io.pekkoraft.internal.eventstore.replica.CopyPart.Step;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/**
 * A copy that this node has begun to receive. It has its own range, which the catalog does not
 * name, so no reader sees it. The first key of that range holds the replica's name and the copy's
 * position.
 *
 * <p>The pages of several parts go into one sorted table, in the background. The changes that come
 * with these parts may concern keys in that table, so they wait in memory until it is ingested. A
 * crash in between leaves keys after the stored position, which {@link #load} deletes.
 *
 * <p>The monitor of a copy is taken before that of its {@link Database}.
 */
final class PartialCopy {
  /** A table then has 64 MiB before its compression. Smaller ones would make too many files. */
  private static final int PARTS_PER_TABLE = 16;

  private static final int MAX_WAITING_BYTES = 8 << 20;

  final String name;
  final int range;
  private final Database database;
  private final Queue<Mutations> unwrittenPages = new ArrayDeque<>();
  private final List<Step> waitingSteps = new ArrayList<>();
  private int parts;
  private long tableBytes;
  private volatile Position received;
  private volatile Position durable;
  private volatile CopyTimeout timeout = new CopyTimeout();

  // These two change under the monitor of the database.
  private volatile StorageEngine.Table table;
  private boolean isClosed;

  /** The value of the first key. */
  private record Mark(String replica, Position position) {}

  private PartialCopy(Database database, StorageEngine store, int range, Mark mark) {
    this.database = database;
    this.name = mark.replica();
    this.range = range;
    this.received = mark.position();
    this.durable = mark.position();
    this.table = store.newTable(range);
  }

  /**
   * The caller must flush before the first part: a table without its mark would count as damage.
   */
  static PartialCopy begin(Database database, String name, int range, Position at) {
    var mark = new Mark(name, at);
    database.write(changes -> changes.put(range, KeyRanges.DISPOSABLE, RaftCbor.write(mark)));
    return database.call(store -> new PartialCopy(database, store, range, mark));
  }

  static PartialCopy load(Database database, StorageEngine store, int range, byte[] firstValue) {
    var mark = RaftCbor.read(Bytes.wrap(firstValue), Mark.class);
    try (var view = store.view()) {
      view.scan(
          range,
          mark.position().nextKey().toArray(),
          Optional.empty(),
          (key, value) -> {
            if (!Arrays.equals(key, KeyRanges.DISPOSABLE)) {
              store.write(changes -> changes.delete(range, key));
            }
            return true;
          });
    }
    return new PartialCopy(database, store, range, mark);
  }

  Position position() {
    return received;
  }

  /** A crash sets the copy back to this batch at most. */
  long durableBatch() {
    return durable.history().batch();
  }

  boolean hasExpired(long nowNanos) {
    return timeout.hasExpired(nowNanos);
  }

  synchronized CopyCursor cursor(long totalBytes) {
    var missing = totalBytes - database.ranges().sizeOf(range) - tableBytes;
    return new CopyCursor(received.encode(), durableBatch(), totalBytes, Math.max(0, missing));
  }

  /**
   * Adds a part, unless the copy is not exactly at {@code from}: parts may be lost or repeated, and
   * come from several leaders. The cursor in the reply then tells the sender where to go on.
   *
   * @param pages those of the part, which end before {@code nextKey}
   * @return whether it has added the part
   */
  synchronized boolean add(Position from, CopyPart part, List<Mutations> pages, Bytes nextKey) {
    if (!received.equals(from)) {
      return false;
    }
    writePages();
    unwrittenPages.addAll(pages);
    waitingSteps.addAll(part.steps());
    if (!pages.isEmpty()) {
      waitingSteps.add(new Step(Mutations.NONE, new Position(part.history(), nextKey)));
    }
    received = waitingSteps.get(waitingSteps.size() - 1).to();
    timeout = new CopyTimeout();
    tableBytes += part.pages().stream().mapToLong(page -> page.bytes().size()).sum();
    var waitingBytes = waitingSteps.stream().mapToLong(step -> step.changes().size()).sum();
    if (++parts == PARTS_PER_TABLE || waitingBytes > MAX_WAITING_BYTES || part.isLast()) {
      makeDurable();
    }
    return true;
  }

  /**
   * Adds the received pages to the table. A thread that needs them there calls this itself, instead
   * of waiting for the background thread.
   */
  synchronized void writePages() {
    while (!unwrittenPages.isEmpty()) {
      var page = unwrittenPages.remove();
      database.run(store -> table.add(put -> page.forEach(put, deleted -> {})));
    }
  }

  private void makeDurable() {
    writePages();
    database.run(store -> table.ingest());
    // Each step takes the monitor anew, so that the batches of other groups pass between them.
    waitingSteps.forEach(step -> unlessClosed(() -> store(step)));
    database.flush();
    durable = received;
    waitingSteps.clear();
    parts = 0;
    tableBytes = 0;
    unlessClosed(() -> table = database.call(store -> store.newTable(range)));
  }

  /**
   * The keys after the position of a step come from later pages, which its deletions must spare.
   * They still count for the erasure, because a crash may have left older values of them in a file.
   */
  private void store(Step step) {
    database.write(
        changes -> {
          step.changes()
              .forEach(
                  (key, value) -> changes.put(range, key, value),
                  key -> {
                    if (Bytes.wrap(key).compareTo(step.to().nextKey()) < 0) {
                      changes.delete(range, key);
                    }
                    database.ranges().noteDeletion(range, key, step.changes(), changes);
                  });
          changes.put(range, KeyRanges.DISPOSABLE, RaftCbor.write(new Mark(name, step.to())));
        });
  }

  private void unlessClosed(Runnable action) {
    synchronized (database) {
      if (!isClosed) {
        action.run();
      }
    }
  }

  /** Nothing enters the range afterwards. Needs the monitor of the database. */
  void close() {
    isClosed = true;
    database.run(store -> table.close());
  }
}
