package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import io.pekkoraft.tool.migration.JdbcSource.Row;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One run of the copy from the tables into the event store. It copies the rows that were added
 * since the last run. An id whose earlier rows have changed is removed and copied again.
 *
 * <p>So a run may remove data, and accepts only a target that no application has written: one that
 * is empty, is marked as an unfinished import, or has not changed since an import finished.
 */
public final class Import {
  /** How much work a killed process loses. */
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(30);

  private final JdbcSource source;
  private final RaftStorage target;
  private final Passes passes;
  private final String version;
  private final Map<String, Fingerprint> wanted;
  private final ImportLog log;

  /** The ids to copy, each with the rows that stay in the target. */
  private final Map<String, Fingerprint> changed = new HashMap<>();

  private final Set<String> outdatedIds;
  private final Set<String> outdatedSnapshots = new HashSet<>();
  private long savedAtNanos;

  /**
   * Finds what is to be done, and changes nothing.
   *
   * @throws IllegalStateException with all obstacles
   */
  public static Import plan(JdbcSource source, RaftStorage target, Passes passes) {
    return Passes.explained(Passes.UNCHANGED, () -> new Import(source, target, passes));
  }

  private Import(JdbcSource source, RaftStorage target, Passes passes) {
    this.source = source;
    this.target = target;
    this.passes = passes;
    this.version = source.version();
    var scan = CompletableFuture.supplyAsync(source::scan);
    var heads = target.heads();
    var earlier = check(heads.isEmpty());
    this.wanted = scan.join();
    Passes.require(!wanted.isEmpty(), Passes.EMPTY);
    this.log =
        new ImportLog(earlier.mark(), earlier.source(), List.of(), new ConcurrentHashMap<>());
    this.outdatedIds = new HashSet<>(heads.keySet());

    var partlyCopied = new HashMap<String, Fingerprint>();
    wanted.forEach(
        (id, now) -> {
          var copied = earlier.copied().get(id);
          if (copied == null || !copied.matches(heads.get(id))) {
            changed.put(id, Fingerprint.NONE);
          } else if (copied.equals(now)) {
            log.copied().put(id, copied);
            outdatedIds.remove(id);
          } else {
            partlyCopied.put(id, copied);
          }
        });
    keepUnchangedRows(partlyCopied);
  }

  /** Returns the log of the earlier runs into this target, or a new one. */
  private ImportLog check(boolean isTargetEmpty) {
    var obstacles = source.obstacles();
    var identity = source.identity();
    var mark = target.mark();
    var earlier =
        ImportLog.read(target.logFile())
            .filter(
                found ->
                    mark.map(found.mark()::equals)
                        .orElseGet(() -> found.finishedAt().equals(target.lastOffsets())));
    if (earlier.isEmpty() && mark.isEmpty() && !isTargetEmpty) {
      obstacles.add(
          "The target has data that an application may have written. It must be empty, or hold an"
              + " unused copy that this node has made. Check the data directory and the"
              + " namespace.");
    }
    earlier
        .map(ImportLog::source)
        .filter(other -> !other.equals(identity))
        .ifPresent(
            other ->
                obstacles.add(
                    "The target holds a copy of "
                        + other
                        + ", but the source is "
                        + identity
                        + ". Check the URL, or use empty data directories."));
    Passes.requireNone(obstacles);
    return earlier.orElseGet(
        () -> new ImportLog(UUID.randomUUID().toString(), identity, List.of(), Map.of()));
  }

  private void keepUnchangedRows(Map<String, Fingerprint> partlyCopied) {
    var keepEvents = source.onlyAppended(Part.EVENTS, partlyCopied, wanted);
    var keepSnapshots = source.onlyAppended(Part.SNAPSHOTS, partlyCopied, wanted);
    partlyCopied.forEach(
        (id, copied) -> {
          if (!keepEvents.contains(id) || !copied.state().equals(wanted.get(id).state())) {
            changed.put(id, Fingerprint.NONE);
            return;
          }
          outdatedIds.remove(id);
          if (keepSnapshots.contains(id)) {
            changed.put(id, copied);
          } else {
            changed.put(id, new Fingerprint(copied.events(), Rows.NONE, copied.state()));
            outdatedSnapshots.add(id);
          }
        });
  }

  /** The number of ids that have new or changed rows. */
  public int changedIds() {
    return changed.size();
  }

  /** Copies while the application may run, and leaves the target marked as unfinished. */
  public Totals copy() {
    return Passes.explained(
        Passes.INCOMPLETE,
        () -> {
          target.setMark(log.mark());
          save(); // Without the ids that are about to change.
          // All removals come first, because another id may have got the offset of a removed event.
          passes.forEachId("removing changed ids", outdatedIds, target::purge);
          passes.forEachId("removing old snapshots", outdatedSnapshots, target::deleteSnapshots);
          try {
            passes.forEachId("copying", changed.keySet(), this::copy);
          } finally {
            save();
          }
          return new Totals(
              log.copied().size(), count(Part.EVENTS), count(Part.SNAPSHOTS), count(Part.STATE));
        });
  }

  /**
   * Copies the rest, and lets the application start on the target.
   *
   * @throws IllegalStateException unless both sides are equal in the end
   */
  public Totals finish() {
    Passes.require(
        !source.isStandby(),
        "The database is a standby, which may lack the last writes. Use the primary for the final"
            + " copy. "
            + Passes.UNCHANGED);
    var totals = copy();
    return Passes.explained(
        Passes.INCOMPLETE,
        () -> {
          var heads = target.heads();
          Passes.require(
              log.copied().equals(wanted) && source.restsAt(wanted, version), Passes.MOVED);
          Passes.require(
              heads.size() == wanted.size()
                  && wanted.keySet().stream().allMatch(id -> wanted.get(id).matches(heads.get(id)))
                  && target.mark().equals(Optional.of(log.mark())),
              "Another process has changed the target during the copy.");
          target.removeMark();
          new ImportLog(log.mark(), log.source(), target.lastOffsets(), wanted)
              .write(target.logFile());
          return totals;
        });
  }

  /** Records the rows that were really read, so the next run notices what has changed meanwhile. */
  private void copy(String id) {
    var copied = changed.get(id);
    for (var part : Part.values()) {
      var last = wanted.get(id).of(part).last();
      while (copied.of(part).last() < last) {
        var page = source.page(part, id, copied.of(part).last(), last);
        if (page.isEmpty()) {
          break;
        }
        target.write(id, withoutGaps(page, copied.of(part).count() > 0));
        copied =
            copied.plus(part, page.stream().map(Row::fingerprint).reduce(Rows.NONE, Rows::plus));
      }
    }
    log.copied().put(id, copied);
    saveIfDue();
  }

  /** Of the rows marked as deleted, only the last before the first event is a deletion. */
  private static List<Row> withoutGaps(List<Row> page, boolean followsAnEvent) {
    Predicate<Row> isMarked = row -> row.item() instanceof Item.Deletion;
    var deletion = page.stream().takeWhile(isMarked).reduce((earlier, later) -> later);
    return Stream.concat(
            deletion.filter(row -> !followsAnEvent).stream(),
            page.stream().filter(isMarked.negate()))
        .toList();
  }

  private long count(Part part) {
    return log.copied().values().stream().mapToLong(rows -> rows.of(part).count()).sum();
  }

  private synchronized void saveIfDue() {
    if (System.nanoTime() - savedAtNanos > SAVE_INTERVAL.toNanos()) {
      save();
    }
  }

  private synchronized void save() {
    log.write(target.logFile());
    savedAtNanos = System.nanoTime();
  }
}
