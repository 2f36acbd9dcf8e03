package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.CopyTotals;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.PassRunner;
import io.pekkoraft.tool.migration.PassRunner.Obstacle;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.SourceRow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Copies this library's event store (the source) into the tables of pekko-persistence-jdbc (the
 * target), so that an application can return to PostgreSQL. This class implements {@code migrate
 * to-jdbc}. The application must be stopped. The copy makes three passes over the persistence ids:
 * it checks that the tables can store the data, copies the data, and compares both sides.
 *
 * <p>Invariant: for each persistence id, the items in the target (events, snapshots and so on) are
 * a prefix of the items in the source. The target itself therefore shows where an interrupted copy
 * must continue, and a target that contains other data is detected before the first write.
 */
public final class CopyToJdbc {
  private static final int MAX_BATCH_ITEMS = 500;
  private static final int MAX_BATCH_BYTES = 64 << 10;

  private final RaftStorage source;
  private final JdbcStorage target;
  private final ProjectionOffsets projections;
  private final PassRunner passes;
  private final List<Long> sourceVersion;
  private final Set<String> ids;
  private final List<ProjectionOffsets.Position> positions;
  private final Map<String, Long> offsetsOfStates = new HashMap<>();
  private final OffsetRenumbering numbers;

  /**
   * The file that preserves the <em>base</em> for later runs. The base is the highest offset that
   * the copy leaves unchanged (see {@link OffsetRenumbering}).
   *
   * <p>The event store's own offsets are far apart, but pekko-persistence-jdbc iterates over all
   * unused numbers, because it assumes that they belong to open transactions. The copy therefore
   * keeps only small offsets, such as those that were once imported from JDBC tables, and replaces
   * all other offsets with the consecutive numbers after the base.
   *
   * <p>The base is the highest such small offset of any event, durable state or projection.
   * Projections count because the event at a projection's offset may have been deleted. {@link
   * #translateOffsets} may overwrite the offsets of the projections, so a later run might not
   * compute the same base again.
   */
  private final ChecksummedFile savedBase;

  /**
   * Checks that all data can be copied, without changing either side.
   *
   * @throws IllegalStateException if the copy is not possible. The message lists the problems that
   *     were found
   */
  public static CopyToJdbc plan(
      RaftStorage source, JdbcStorage target, ProjectionOffsets projections, PassRunner passes) {
    return CopyFailures.explained(
        CopyFailures.UNCHANGED, () -> new CopyToJdbc(source, target, projections, passes));
  }

  private CopyToJdbc(
      RaftStorage source, JdbcStorage target, ProjectionOffsets projections, PassRunner passes) {
    this.source = source;
    this.target = target;
    this.projections = projections;
    this.passes = passes;
    this.savedBase = new ChecksummedFile(source.workDirectory().resolve("base-" + source.name()));
    CopyFailures.require(
        source.mark().isEmpty(),
        "The replicated journal is an unfinished copy of another journal. Finish that migration"
            + " first.");
    this.sourceVersion = source.lastOffsets();
    var heads = source.heads();
    this.ids = heads.keySet();
    CopyFailures.require(!ids.isEmpty(), CopyFailures.EMPTY);
    ids.stream()
        .filter(id -> heads.get(id).revision() > 0)
        .map(PersistenceIds::typeOf)
        .distinct()
        .forEach(this::findOffsetsOfStates);
    var ofRows = renumberRows();
    var saved = readBase();
    this.positions = projections.read(source);
    // After an earlier run, the offset table has the new numbers.
    var settledTo =
        saved.map(base -> ofRows.after(LongStream.of(base)).last()).orElse(ofRows.base());
    projections.requireDecided(positions, ofRows, settledTo);
    var held = new ArrayList<>(projections.others());
    positions.forEach(position -> position.offset().ifPresent(held::add));
    this.numbers =
        ofRows.after(saved.map(List::of).orElse(held).stream().mapToLong(Long::longValue));
    passes.forEachId("checking", withIdsOfTarget(), this::requireFits);
  }

  private void findOffsetsOfStates(String type) {
    source.forEachEntry(
        Feed.Kind.STATES_BY_TYPE,
        type,
        state -> offsetsOfStates.put(Namespace.local(state.persistenceId()), state.offset()));
  }

  private OffsetRenumbering renumberRows() {
    var stored = LongStream.builder();
    offsetsOfStates.values().forEach(stored::add);
    source.forEachEntry(Feed.Kind.ALL_EVENTS, "", event -> stored.add(event.offset()));
    return OffsetRenumbering.of(stored.build());
  }

  private Optional<Long> readBase() {
    try {
      return savedBase.read().map(Long::valueOf);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Copies the rows that are missing from the target, and then compares both sides.
   *
   * @throws IllegalStateException if the source and the target are not equal after the copy, or if
   *     this method detects that the source or the offset of a projection has changed in the
   *     meantime
   */
  public CopyTotals run() {
    return CopyFailures.explained(
        CopyFailures.INCOMPLETE,
        () -> {
          target.reserveOffsetsUpTo(numbers.last());
          passes.forEachId("copying", ids, this::copy);
          var counts = new ConcurrentHashMap<Class<?>, Long>();
          passes.forEachId(
              "comparing",
              withIdsOfTarget(),
              id -> requireComplete(id, item -> counts.merge(item.getClass(), 1L, Long::sum)));
          CopyFailures.require(
              source.lastOffsets().equals(sourceVersion)
                  && Set.copyOf(projections.read(source)).equals(Set.copyOf(positions)),
              CopyFailures.MOVED);
          return new CopyTotals(
              target.ids().size(),
              counts.getOrDefault(EntityItem.Event.class, 0L),
              counts.getOrDefault(EntityItem.Snapshot.class, 0L),
              counts.getOrDefault(EntityItem.State.class, 0L));
        });
  }

  /**
   * Translates the offsets of the projections, so that the projections can continue on the JDBC
   * tables. If {@link ProjectionOffsets#table} names an offset table of {@code JdbcProjection}, the
   * new offsets are written to that table. Call this method after {@link #run}. Returns the lines
   * to print for the operator.
   */
  public List<String> translateOffsets() {
    return CopyFailures.explained(
        CopyFailures.INCOMPLETE,
        () -> {
          projections.table().ifPresent(table -> saveBase());
          return projections.translate(positions, numbers);
        });
  }

  private void saveBase() {
    try {
      DataDirectory.create(source.workDirectory());
      savedBase.write(Long.toString(numbers.base()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Set<String> withIdsOfTarget() {
    var all = new HashSet<>(ids);
    all.addAll(target.ids());
    return all;
  }

  private void requireFits(String id) {
    var obstacles = new LinkedHashMap<String, String>();
    for (var missing = missing(id, item -> {}); missing.hasNext(); ) {
      var row = missing.next();
      var place = "The target can't store " + row.item().name() + " of " + id + ". ";
      target.refusals(row).forEach(reason -> obstacles.putIfAbsent(reason, place + reason));
    }
    if (!obstacles.isEmpty()) {
      throw new Obstacle(String.join("\n", obstacles.values()));
    }
  }

  private void requireComplete(String id, Consumer<EntityItem> onEqual) {
    var missing = missing(id, onEqual);
    if (missing.hasNext()) {
      throw new Obstacle("The target lacks " + missing.next().item().name() + " of " + id + ".");
    }
  }

  private void copy(String id) {
    var missing = missing(id, item -> {});
    while (missing.hasNext()) {
      var batch = new ArrayList<SourceRow>();
      var bytes = 0L;
      while (batch.size() < MAX_BATCH_ITEMS && bytes < MAX_BATCH_BYTES && missing.hasNext()) {
        var row = missing.next();
        batch.add(row);
        bytes += row.item().bytes();
      }
      target.write(batch);
    }
  }

  /**
   * Checks that the target's rows for a persistence id are a prefix of the source's rows, and
   * returns the remaining rows of the source, with translated offsets. A deleted durable state is
   * omitted.
   *
   * @param onEqual receives each item that the target already contains
   */
  private Iterator<SourceRow> missing(String id, Consumer<EntityItem> onEqual) {
    var originals =
        source
            .read(id)
            .filter(row -> !(row.item() instanceof EntityItem.DeletedState))
            .map(this::renumbered)
            .iterator();
    for (var copies = target.read(id).iterator(); copies.hasNext(); ) {
      var row = copies.next();
      if (!originals.hasNext() || !originals.next().equals(row)) {
        throw foreign(id, row.item());
      }
      onEqual.accept(row.item());
    }
    return originals;
  }

  private SourceRow renumbered(SourceRow row) {
    var offset =
        row.item() instanceof EntityItem.State ? offsetsOfStates.get(row.id()) : row.offset();
    return new SourceRow(row.id(), row.item(), numbers.translate(offset));
  }

  private static Obstacle foreign(String id, EntityItem item) {
    return new Obstacle(
        "The target differs from the source at "
            + item.name()
            + " of "
            + id
            + ". It must be empty, or hold an earlier copy of the unchanged source.");
  }
}
