package io.pekkoraft.tool.migration;

import io.pekkoraft.tool.migration.Passes.Obstacle;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Copies the event store into the tables: checks, copies and compares, in three passes.
 *
 * <p>Invariant: for each id, the items of the target are a prefix of those of the source. So the
 * target itself shows where an interrupted copy continues, and a target with other data is
 * recognized before the first write.
 */
public record Export(RaftStorage source, JdbcStorage target, Passes passes) {
  private static final int MAX_BATCH_ITEMS = 500;
  private static final int MAX_BATCH_BYTES = 64 << 10;

  /**
   * @return the ids of the source
   * @throws IllegalStateException with all obstacles
   */
  public Set<String> check() {
    return Passes.explained(
        Passes.UNCHANGED,
        () -> {
          Passes.require(
              source.mark().isEmpty(),
              "The source is an unfinished copy. Finish it with `migrate from-jdbc`.");
          var ids = source.heads().keySet();
          Passes.require(!ids.isEmpty(), Passes.EMPTY);
          passes.forEachId("checking", withIdsOfTarget(ids), this::requireFits);
          return ids;
        });
  }

  /**
   * @throws IllegalStateException unless both sides are equal in the end
   */
  public Totals run() {
    var ids = check();
    return Passes.explained(
        Passes.INCOMPLETE,
        () -> {
          passes.forEachId("copying", ids, this::copy);
          var counts = new ConcurrentHashMap<Class<?>, Long>();
          var before = source.lastOffsets();
          passes.forEachId(
              "comparing",
              withIdsOfTarget(source.heads().keySet()),
              id -> requireComplete(id, item -> counts.merge(item.getClass(), 1L, Long::sum)));
          Passes.require(source.lastOffsets().equals(before), Passes.MOVED);
          return new Totals(
              target.ids().size(),
              counts.getOrDefault(Item.Event.class, 0L),
              counts.getOrDefault(Item.Snapshot.class, 0L),
              counts.getOrDefault(Item.State.class, 0L));
        });
  }

  private Set<String> withIdsOfTarget(Set<String> ids) {
    var all = new HashSet<>(ids);
    all.addAll(target.ids());
    return all;
  }

  private void requireFits(String id) {
    var obstacles = new LinkedHashMap<String, String>();
    missing(id, item -> {})
        .forEachRemaining(
            item ->
                target
                    .refusals(id, item)
                    .forEach(
                        reason ->
                            obstacles.putIfAbsent(
                                reason,
                                "The target can't store "
                                    + item.name()
                                    + " of "
                                    + id
                                    + ". "
                                    + reason)));
    if (!obstacles.isEmpty()) {
      throw new Obstacle(String.join("\n", obstacles.values()));
    }
  }

  private void requireComplete(String id, Consumer<Item> onEqual) {
    var missing = missing(id, onEqual);
    if (missing.hasNext()) {
      throw new Obstacle("The target lacks " + missing.next().name() + " of " + id + ".");
    }
  }

  private void copy(String id) {
    var missing = missing(id, item -> {});
    while (missing.hasNext()) {
      var batch = new ArrayList<Item>();
      var bytes = 0L;
      while (batch.size() < MAX_BATCH_ITEMS && bytes < MAX_BATCH_BYTES && missing.hasNext()) {
        var item = missing.next();
        batch.add(item);
        bytes += item.bytes();
      }
      target.write(id, batch);
    }
  }

  /** Checks the invariant, and returns the items that the target lacks. */
  private Iterator<Item> missing(String id, Consumer<Item> onEqual) {
    var originals = source.read(id).filter(item -> !(item instanceof Item.DeletedState)).iterator();
    target
        .read(id)
        .forEachOrdered(
            item -> {
              if (!originals.hasNext() || !originals.next().equals(item)) {
                throw foreign(id, item);
              }
              onEqual.accept(item);
            });
    return originals;
  }

  private static Obstacle foreign(String id, Item item) {
    return new Obstacle(
        "The target differs from the source at "
            + item.name()
            + " of "
            + id
            + ". It must be empty, or hold an earlier copy of the unchanged source.");
  }
}
