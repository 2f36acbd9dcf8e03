package io.pekkoraft.internal.admin.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.backup.BackupException;
import io.pekkoraft.backup.BackupProgress;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupDirectory;
import io.pekkoraft.internal.admin.backup.Increments;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.schema.EntityCopy;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Applies the segments after a base, up to an offset. The running hash of each group must link them
 * all.
 */
public final class RollForward implements Increments {
  private final Catalog catalog;
  private final ObjectName baseName;
  private final BackupDirectory base;
  private final List<ObjectName> segments;
  private final long offset;
  private final Instant time;
  private State state;

  /**
   * @param applied the number of segments
   */
  private record State(int applied, List<BatchPosition> positions) {}

  RollForward(Catalog catalog, Catalog.Run run, long offset, Instant time) {
    this.catalog = catalog;
    this.baseName = run.base();
    this.offset = offset;
    this.time = time;
    this.segments =
        run.segments()
            .subList(0, (int) run.segments().stream().filter(it -> it.to() < offset).count() + 1);
    try {
      this.base = catalog.archive().base(baseName);
      this.state =
          new State(
              0, List.of(AdminJson.read(base.readAll(Archive.POSITIONS), BatchPosition[].class)));
      if (!catalog.isOwner(ChainHead.clusterOf(state.positions()))) {
        throw catalog.archive().damaged(baseName + " belongs to another cluster");
      }
    } catch (BackupException e) {
      throw catalog.withLastGood(e, baseName.to() - 1);
    }
  }

  @Override
  public BackupDirectory base() {
    return base;
  }

  @Override
  public Instant time() {
    return time;
  }

  @Override
  public long bytes() {
    return segments.stream().mapToLong(catalog::sizeOf).sum();
  }

  @Override
  public String id() {
    return baseName + " " + segments.size() + " " + offset;
  }

  private int groups() {
    return state.positions().size();
  }

  @Override
  public void verifyBase(LongConsumer progress) {
    readBase(backup -> backup.verifyFiles(progress));
  }

  /** Reads one entity instead of restoring all. */
  EntityCopy entity(String persistenceId, long maxBytes, Consumer<BackupProgress> progress) {
    var own = Slices.groupOf(persistenceId, groups());
    var total = base.bytesOfGroups(own, own + 1) + bytes();
    var done = new AtomicLong();
    LongConsumer read =
        size ->
            progress.accept(new BackupProgress(done.addAndGet(size), (double) done.get() / total));
    var copy = new EntityCopy(persistenceId, maxBytes);
    readBase(
        backup -> {
          backup.verifyGroup(own);
          backup.readPages(
              own,
              page -> {
                copy.add(page);
                read.accept(page.size());
              });
        });
    while (applyNext(
        (group, changes) -> copy.add(group == own ? changes : Mutations.NONE), read)) {}
    return copy;
  }

  private void readBase(Consumer<BackupDirectory> reader) {
    try {
      reader.accept(base);
    } catch (BackupException e) {
      throw catalog.withLastGood(e, baseName.to() - 1);
    }
  }

  @Override
  public boolean applyNext(BiConsumer<Integer, Mutations> target, LongConsumer progress) {
    var name = segments.get(state.applied());
    var segment = readLinked(name);
    var isLast = segment.to() >= offset;
    var cut = isLast ? segment.cutAtOrAfter(offset) : segment.to();
    for (var group = 0; group < groups(); group++) {
      var tail = segment.tails().get(group);
      var changes = Mutations.builder();
      tail.wholeThrough(cut).forEach(changes::addAll);
      if (isLast) {
        tail.partThrough(cut).ifPresent(part -> endWith(part, changes));
      }
      if (changes.size() > 0) {
        target.accept(group, changes.build());
      }
    }
    progress.accept(catalog.sizeOf(name));
    state =
        new State(
            state.applied() + 1,
            segment.tails().stream().map(tail -> tail.positionAt(cut)).toList());
    return !isLast;
  }

  /** Makes the first writes of a batch a batch of their own. */
  private static void endWith(Mutations part, Mutations.Builder changes) {
    var stamps = part.stamps();
    WriterHandover.putLastOffset(changes.addAll(part), stamps.get(stamps.size() - 1).last());
  }

  /** Returns a segment without the batches that were applied before. */
  private Segment readLinked(ObjectName name) {
    try {
      var segment = catalog.archive().segment(name);
      var tails =
          IntStream.range(0, segment.tails().size() == groups() ? groups() : 0)
              .mapToObj(group -> segment.tails().get(group).after(state.positions().get(group)))
              .flatMap(Optional::stream)
              .toList();
      if (tails.size() != groups()) {
        throw catalog
            .archive()
            .damaged(name + " belongs to another cluster, or the segment before it is missing");
      }
      return new Segment(segment.format(), segment.from(), segment.to(), tails);
    } catch (BackupException e) {
      throw catalog.withLastGood(
          e,
          state.applied() == 0
              ? Math.min(baseName.from(), name.from())
              : segments.get(state.applied() - 1).to());
    }
  }

  @Override
  public String checkpoint() {
    return AdminJson.tree(state).toString();
  }

  @Override
  public void resume(String checkpoint, LongConsumer progress) {
    state = AdminJson.read(checkpoint.getBytes(UTF_8), State.class);
    progress.accept(segments.stream().limit(state.applied()).mapToLong(catalog::sizeOf).sum());
  }
}
