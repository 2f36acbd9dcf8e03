package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.backup.BackupException;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rounds of one node. The archiver appends a segment; the other nodes only read the head. No
 * lock is needed: segments hold committed batches, so those of two archivers agree where they
 * overlap.
 */
final class Archiver {
  private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

  /** For so many rounds, a node waits silently for the archiver to begin. */
  private static final int MAX_MISSES = 3;

  /** A new chain begins when the head has stood still at a gap for so many rounds. */
  static final int GAP_ROUNDS = 3;

  private final Archive archive;
  private final Groups groups;
  private final BaseBackups bases;
  private final InstantSource clock;
  private final int segmentBytes;
  private int misses;
  private int gapRounds;
  private Optional<ChainHead> storedAtGap = Optional.empty();
  private volatile Optional<ChainHead> head = Optional.empty();
  private volatile Optional<ChainHead> written = Optional.empty();

  Archiver(
      Archive archive, Groups groups, BaseBackups bases, InstantSource clock, int segmentBytes) {
    this.archive = archive;
    this.groups = groups;
    this.bases = bases;
    this.clock = clock;
    this.segmentBytes = segmentBytes;
  }

  /** The newest restorable instant that this node knows. Thread-safe. */
  Optional<Instant> newest() {
    return head.flatMap(ChainHead::newest);
  }

  /**
   * The head that this node has last written; empty unless it is the archiver of its own archive.
   * Thread-safe.
   */
  Optional<ChainHead> written() {
    return written;
  }

  /** Blocks. Returns whether the next round should follow at once. */
  boolean round() {
    try {
      var stored = archive.head();
      var isBehind = false;
      if (groups.isArchiver()) {
        isBehind = write(stored);
      } else {
        follow(stored);
      }
      head.ifPresent(it -> groups.release(it.positions()));
      return isBehind;
    } catch (BackupException e) {
      if (e.reason() == BackupException.Reason.REFUSED) {
        head = Optional.empty();
        written = Optional.empty();
      }
      throw e;
    }
  }

  private void follow(Optional<ChainHead> stored) {
    written = Optional.empty();
    misses = stored.isEmpty() ? misses + 1 : 0;
    if (misses > MAX_MISSES) {
      throw archive.refused(
          "has no readable " + Archive.HEAD + ". Check that all nodes reach the same location.");
    } else if (stored.isEmpty()) {
      return;
    }
    var found = stored.get();
    var isKnown = head.filter(it -> it.cluster().equals(found.cluster())).isPresent();
    adopt(found, isKnown ? found.cluster() : clusterOf(groups.survey()));
  }

  private static String clusterOf(List<Groups.Survey> surveys) {
    return ChainHead.clusterOf(surveys.stream().map(Groups.Survey::newest).toList());
  }

  /** A deposed archiver may have stored an older head. */
  private void adopt(ChainHead stored, String cluster) {
    if (!stored.cluster().equals(cluster)) {
      throw archive.foreign();
    }
    head =
        head.filter(
                own -> own.cluster().equals(cluster) && ChainHead.ORDER.compare(own, stored) > 0)
            .or(() -> Optional.of(stored));
  }

  private boolean write(Optional<ChainHead> stored) {
    var began = clock.instant().truncatedTo(ChronoUnit.MILLIS);
    var surveys = groups.survey();
    var cluster = clusterOf(surveys);
    if (stored.isEmpty()) {
      archive.claim(cluster);
      bases.forgetListing(); // More than the head may be gone.
    }
    var known = stored.or(() -> head.filter(own -> own.cluster().equals(cluster)));
    if (known.isEmpty()) {
      beginChain(surveys, stored);
      return false;
    }
    var trusted = head;
    adopt(known.get(), cluster);
    try {
      return extend(head.orElseThrow(), surveys, began);
    } catch (SegmentBuilder.Gap gap) {
      // Across a gap, no hash tells this cluster from a copy of its disks. But a head that still
      // advances has another writer, whose archive this cluster must neither take nor show.
      gapRounds = stored.equals(storedAtGap) ? gapRounds + 1 : 0;
      storedAtGap = stored;
      if (gapRounds < GAP_ROUNDS) {
        head = trusted;
        throw gap;
      }
      if (beginChain(surveys, stored)) {
        LOG.warn("The archive has a gap, and continues with a new base backup.");
      }
      return false;
    }
  }

  /** Returns false if another archiver has gone on meanwhile. */
  private boolean beginChain(List<Groups.Survey> surveys, Optional<ChainHead> stored) {
    var positions =
        positionsAt(groups.fences(), surveys.stream().map(Groups.Survey::newest).toList());
    var offset =
        groups.settle(
            Math.max(
                Instants.offsetAt(clock.instant()), head.map(it -> it.through() + 1).orElse(0L)));
    if (!archive.head().equals(stored)) {
      return false;
    }
    publish(
        new ChainHead(
            groups.format(), offset, offset, positions, stored.flatMap(ChainHead::newest)));
    return true;
  }

  static List<BatchPosition> positionsAt(List<Fence> fences, List<BatchPosition> withIds) {
    return IntStream.range(0, fences.size())
        .mapToObj(group -> BatchPosition.of(withIds.get(group).group(), fences.get(group)))
        .toList();
  }

  private boolean extend(ChainHead before, List<Groups.Survey> surveys, Instant began) {
    var builder = new SegmentBuilder(archive, before, surveys, segmentBytes);
    var needed = bases.neededOffset(before);
    if (before.through() >= needed && builder.isIdle()) {
      publish(before.withNewest(bases.newestRestorable(before, began)));
      return false;
    }
    var target =
        groups.settle(
            Collections.max(List.of(needed, before.through() + 1, Instants.offsetAt(began))));
    var next = archive.append(before, builder.build(groups.format(), target, groups.fences()));
    var complete = Collections.min(List.of(began, Instants.lastWithin(next.through())));
    publish(next.withNewest(bases.newestRestorable(next, complete)));
    return builder.isFull() && next.batches() > before.batches();
  }

  private void publish(ChainHead next) {
    archive.put(next);
    head = Optional.of(next);
    written = head;
  }
}
