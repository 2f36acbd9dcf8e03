package io.pekkoraft.internal.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.backup.BackupDirectory;
import io.pekkoraft.internal.backup.Increments;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.common.values.BackupProgressValue;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.schema.EntityCopy;
import io.pekkoraft.internal.eventstore.schema.Regrouping;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Applies the segments after a base, up to a place. The running hash of each group must link them
 * all, so that no two histories are mixed.
 *
 * <p>It writes the layout of its last segment. The data of earlier layouts goes straight to the
 * group that has its slice there. Their keys without a slice are dropped, because the crossing into
 * the last layout has them merged.
 */
public final class RollForward implements Increments {
  private final Catalog catalog;
  private final ReadAhead segments;
  private final Base listed;
  private final BackupDirectory base;
  private final Point end;
  private final Index.Layout target;
  private final long bytes;
  private final int format;
  private Optional<List<BatchPosition>> limits = Optional.empty();
  private State state;

  /**
   * @param segment the next one
   * @param bytes of those before it
   */
  private record State(long segment, long bytes, List<BatchPosition> positions) {}

  RollForward(Catalog catalog, Base listed, Point end) {
    this.catalog = catalog;
    this.segments = new ReadAhead(catalog, end.segment());
    this.listed = listed;
    this.end = end;
    this.target = catalog.index().layoutOf(end.segment());
    try {
      this.base = catalog.archive().base(listed);
      var positions = AdminJson.read(base.readAll(Archive.POSITIONS), BatchPosition[].class);
      this.state = new State(listed.startSegment(), 0, List.of(positions));
      if (Index.clusterOf(state.positions()) != layoutOfBase().cluster()) {
        throw catalog.archive().damaged(listed.folder() + " belongs to another cluster");
      }
    } catch (BackupException e) {
      throw catalog.ofBase(e, listed);
    }
    // Damage is reported when its turn comes, with the last good instant.
    var last = catalog.archive().indexIfSound(catalog.index().objectOf(end.segment()));
    this.bytes = last.orElse(catalog.index()).bytes() - listed.bytesBefore();
    this.format = last.orElse(catalog.index()).format();
  }

  private Index.Layout layoutOfBase() {
    return catalog.index().layoutOf(listed.startSegment() - 1);
  }

  /** Applies no batch of the last layout after these. */
  RollForward endingAt(List<BatchPosition> positions) {
    limits = Optional.of(positions);
    return this;
  }

  long nextSegment() {
    return state.segment();
  }

  /** Where each group is after the steps so far. */
  List<BatchPosition> positions() {
    return state.positions();
  }

  @Override
  public BackupDirectory base() {
    return base;
  }

  @Override
  public int format() {
    return format;
  }

  @Override
  public Instant time() {
    return end.millis() == 0 ? listed.time() : Instant.ofEpochMilli(end.millis());
  }

  @Override
  public long offset() {
    return end.offset();
  }

  @Override
  public long highestOffset() {
    return catalog.index().end().offset();
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public String id() {
    return listed.folder() + " " + end.offset() + " " + target.groups().first();
  }

  @Override
  public int groups() {
    return target.groups().count();
  }

  @Override
  public void verifyBase(LongConsumer progress) {
    readBase(backup -> backup.verifyFiles(progress));
  }

  @Override
  public void readPages(int group, BiConsumer<Integer, Mutations> pages, LongConsumer progress) {
    readBase(
        backup ->
            backup.readPages(group, page -> passOn(layoutOfBase(), group, page, pages), progress));
  }

  private void passOn(
      Index.Layout layout, int group, Mutations changes, BiConsumer<Integer, Mutations> receiver) {
    if (layout.equals(target)) {
      receiver.accept(group, changes);
      return;
    }
    var from = layout.groups();
    Regrouping.divideData(changes, from, from.numberAt(group), target.groups())
        .forEach((number, part) -> receiver.accept(target.groups().indexOf(number), part));
  }

  /** Reads one entity instead of restoring all. */
  EntityCopy entity(String persistenceId, long maxBytes, Consumer<BackupProgress> progress) {
    var inBase = Slices.groupOf(persistenceId, layoutOfBase().groups().count());
    var own = Slices.groupOf(persistenceId, groups());
    var total = base.bytesOfGroups(inBase, inBase + 1) + bytes();
    var done = new AtomicLong();
    LongConsumer read =
        size ->
            progress.accept(
                new BackupProgressValue(done.addAndGet(size), (double) done.get() / total));
    var copy = new EntityCopy(persistenceId, maxBytes);
    BiConsumer<Integer, Mutations> add =
        (group, changes) -> copy.add(group == own ? changes : Mutations.NONE);
    readBase(backup -> backup.verifyGroup(inBase));
    readPages(inBase, add, read);
    while (applyNext(add, read)) {}
    return copy;
  }

  private void readBase(Consumer<BackupDirectory> reader) {
    try {
      reader.accept(base);
    } catch (BackupException e) {
      throw catalog.ofBase(e, listed);
    }
  }

  @Override
  public boolean applyNext(BiConsumer<Integer, Mutations> receiver, LongConsumer progress) {
    var layout = catalog.index().layoutOf(state.segment());
    var stored = segments.read(state.segment());
    var segment = linked(stored.segment(), layout);
    var isLast = state.segment() >= end.segment();
    var cut = isLast ? segment.cutAtOrAfter(end.offset()) : segment.to();
    for (var group = 0; group < segment.tails().size(); group++) {
      var tail = segment.tails().get(group);
      var changes = Mutations.builder();
      tail.wholeThrough(cut).forEach(changes::addAll);
      if (isLast) {
        tail.partThrough(cut).ifPresent(part -> endWith(part, changes));
      }
      if (changes.size() > 0) {
        passOn(layout, group, changes.build(), receiver);
      }
    }
    progress.accept(stored.size());
    state =
        new State(
            state.segment() + 1,
            state.bytes() + stored.size(),
            segment.tails().stream().map(tail -> tail.positionAt(cut)).toList());
    return !isLast;
  }

  /** Makes the first writes of a batch a batch of their own. */
  private static void endWith(Mutations part, Mutations.Builder changes) {
    var stamps = part.stamps();
    WriterHandover.putLastOffset(changes.addAll(part), stamps.get(stamps.size() - 1).last());
  }

  /** Returns a segment without the batches that were applied before. */
  private Segment linked(Segment stored, Index.Layout layout) {
    return limits
        .filter(it -> layout.equals(target))
        .map(stored::upTo)
        .orElse(stored)
        .after(state.positions())
        .orElseThrow(
            () ->
                catalog.ofSegment(
                    catalog
                        .archive()
                        .damaged(
                            catalog.index().objectOf(state.segment())
                                + " does not continue the writes before it"),
                    listed.claim(),
                    state.segment()));
  }

  @Override
  public String checkpoint() {
    return AdminJson.tree(state).toString();
  }

  @Override
  public void resume(String checkpoint, LongConsumer progress) {
    state = AdminJson.read(checkpoint.getBytes(UTF_8), State.class);
    progress.accept(state.bytes());
  }
}
