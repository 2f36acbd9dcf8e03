package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.internal.common.clock.ClockReading;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rounds of one node. The archiver appends a segment, and reads it back; the other nodes read
 * the index of that segment. Only then does a node show it, and release its backlog. Thread-safe.
 */
final class Archiver {
  private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

  /** The archive goes on without a batch that no replica has had for so many rounds. */
  static final int GAP_ROUNDS = 3;

  /** It waits so long for a replica that does not answer. */
  static final Duration GAP_PATIENCE = Duration.ofMinutes(5);

  /** A consent that finds no use must not let a later fault pass. */
  private static final Duration CONSENT_TIME = Duration.ofSeconds(20);

  /** A node that is not the archiver never learns that reported damage was not confirmed. */
  private static final Duration REPORT_TIME = Duration.ofHours(1);

  private final Archive archive;
  private final Groups groups;
  private final Bookmark bookmark;
  private final ClusterClock clock;
  private final LongSupplier nanoTime;

  private final int segmentBytes;
  private final Takeover takeover;

  /** Fair, so that a long series of rounds lets {@link Maintenance} in. It guards what follows. */
  private final Lock lock = new ReentrantLock(true);

  private final ElapsedTime elapsed;
  private Optional<Generation> generation = Optional.empty();
  private boolean hasReadBookmark;
  private int gapRounds;
  private long gapSinceNanos;

  private volatile Optional<Index> confirmed = Optional.empty();
  private volatile boolean isWriting;
  private volatile Optional<String> lastWriter = Optional.empty();
  private volatile Optional<ArchiveReport.Problem> problem = Optional.empty();
  private volatile OptionalLong consentNanos = OptionalLong.empty();
  private volatile long advancedNanos;
  private volatile boolean isUrgent;

  /** It lasts until the archive advances, whichever node leads meanwhile. */
  private volatile Optional<BackupException> refusal = Optional.empty();

  private volatile Optional<RestoreDrill> lastDrill = Optional.empty();

  private final AtomicReference<Reported> reported = new AtomicReference<>();

  private record Reported(Damage damage, long nanos) {}

  /** The generation that this node writes. */
  private static final class Generation {
    final Claim claim;
    Index end;

    /** Its upload has failed, and may yet arrive. So its name can get no other content. */
    Optional<Upload> unconfirmed = Optional.empty();

    /**
     * Sealed groups look idle, while others that this node's table lacks may serve. So they must
     * answer before the archive's time advances.
     */
    boolean mayBeSealed = true;

    Generation(Takeover.Start start) {
      this.claim = start.claim();
      this.end = start.index();
    }

    boolean hasSegments() {
      return !end.generations().isEmpty() && end.mark().claim().equals(claim);
    }
  }

  private record Upload(Index index, byte[] segment, boolean isCutShort, boolean endsWithSeal) {}

  /** What a node needs from its surroundings, which a simulation replaces. */
  record Environment(
      ClusterClock clock, LongSupplier nanoTime, Supplier<String> randomWriter, int segmentBytes) {}

  Archiver(
      Archive archive,
      Groups groups,
      Bookmark bookmark,
      Duration interval,
      Environment environment) {
    this.archive = archive;
    this.groups = groups;
    this.bookmark = bookmark;
    this.clock = environment.clock();
    this.nanoTime = environment.nanoTime();

    this.segmentBytes = environment.segmentBytes();
    this.takeover = new Takeover(archive, groups, interval, nanoTime, environment.randomWriter());
    this.elapsed = new ElapsedTime(nanoTime, interval);
    this.advancedNanos = nanoTime.getAsLong();
  }

  /** The newest index that this node has read; empty if the location no longer has it. */
  Optional<Index> confirmed() {
    return confirmed;
  }

  /** The newest index at the location; empty if that can't be read. Blocks. */
  Optional<Index> storedEnd() {
    try {
      return EndSearch.from(bookmark.mark(), archive).index();
    } catch (BackupException e) {
      return Optional.empty();
    }
  }

  /** Like {@link #confirmed}, but empty unless this node is the archiver. */
  Optional<Index> written() {
    return confirmed.filter(it -> isWriting);
  }

  /** Whether the archive needs nothing more from the groups that a regrouping has replaced. */
  boolean hasCrossed(Grouping.Change change) {
    return confirmed.filter(it -> it.groups().equals(change.to())).isPresent();
  }

  /** Whether a regrouping waits for {@link #hasCrossed}. */
  boolean isAwaited() {
    return groups.switched().filter(it -> !hasCrossed(it)).isPresent();
  }

  /** It outlasts the loss of the location, so that an alert does not end with it. */
  Optional<RestoreDrill> lastDrill() {
    return lastDrill;
  }

  /** The time since {@link #confirmed} has advanced, or since the start. */
  Duration standstill() {
    return Duration.ofNanos(nanoTime.getAsLong() - advancedNanos);
  }

  ArchiveReport report() {

    return new ArchiveReport(
        bookmark.location(), bookmark.mark(), bookmark.place(), lastWriter, isWriting, problem);
  }

  /**
   * Keeps damage that an operator's read has found, for the status and the {@link ArchiveScrub}.
   */
  void reportDamage(Damage damage) {
    reported.set(new Reported(damage, nanoTime.getAsLong()));
  }

  /** The last reported damage, as long as the archive offers instants that depend on it. */
  Optional<Damage> reportedDamage() {
    return Optional.ofNullable(reported.get())
        .filter(it -> isWriting || nanoTime.getAsLong() - it.nanos() < REPORT_TIME.toNanos())
        .map(Reported::damage)
        .filter(it -> confirmed.filter(it::isOfferedBy).isPresent());
  }

  /** Forgets damage that has been checked, unless other damage was reported meanwhile. */
  void dismiss(Damage checked) {
    reported.updateAndGet(it -> it != null && it.damage().equals(checked) ? null : it);
  }

  /** Lets the cluster write the location although it is in doubt. */
  void consent() {
    consentNanos = OptionalLong.of(nanoTime.getAsLong());
  }

  private boolean hasConsent() {
    return consentNanos.stream().anyMatch(it -> nanoTime.getAsLong() - it < CONSENT_TIME.toNanos());
  }

  /** Whether a round has found that the cluster must not write the location. */
  boolean isRefused() {
    return refusal.isPresent();
  }

  /** A node waits for the next round before it stops. */
  void hurry() {
    isUrgent = true;
  }

  /** Blocks. Returns whether the next round should follow at once. */
  boolean round() {
    return locked(
        () -> {
          if (!hasReadBookmark) {
            // So that the status is right from the start. A takeover may yet withdraw it.
            confirmed = bookmark.mark().map(Mark::object).flatMap(archive::indexIfSound);
            lastDrill = confirmed.flatMap(it -> it.inventory().lastDrill());
            hasReadBookmark = true;
          }
          if (groups.isArchiver()) {
            return writeUnlessSwitched();
          }
          endGeneration();
          problem = Optional.empty();
          follow(groups.reports());
          return false;
        });
  }

  /**
   * Runs a round whose index has a changed inventory.
   *
   * @param of the claim under which the reason for the change was seen
   * @throws CancellationException if that generation has ended
   */
  void update(Claim of, UnaryOperator<Inventory> change) {
    locked(
        () -> {
          requireGeneration(of);
          if (generation.flatMap(it -> it.unconfirmed).isPresent()) {
            write(Function.identity());
          }
          write(index -> holds(of) ? index.with(change.apply(index.inventory())) : index);
          requireGeneration(of);
          return true;
        });
  }

  /**
   * Records in the index that a base is due, so that the request outlasts this node. Blocks.
   *
   * @return false unless this node is the archiver, and its last round has succeeded
   */
  boolean requestBase() {
    var claim = written().filter(it -> problem.isEmpty()).map(it -> it.mark().claim());
    claim.ifPresent(it -> update(it, inventory -> inventory.withBaseRequestedIn(it.generation())));
    return claim.isPresent();
  }

  private boolean holds(Claim claim) {
    return generation.filter(it -> it.claim.equals(claim)).isPresent();
  }

  /** Maintenance takes long, and must not depose the archiver that has followed meanwhile. */
  private void requireGeneration(Claim claim) {
    if (!holds(claim) || !groups.isArchiver()) {
      throw new CancellationException("Another generation of the archive has begun.");
    }
  }

  /** Runs a round in the generation after this one. */
  void beginGeneration(Claim after) {
    locked(
        () -> {
          requireGeneration(after);
          generation = Optional.empty();
          return write(Function.identity());
        });
  }

  private boolean locked(BooleanSupplier task) {
    lock.lock();
    try {
      elapsed.tick();
      var result = task.getAsBoolean();
      if (refusal.isPresent()) {
        throw refusal.get();
      }
      return result;
    } catch (BackupException e) {
      if (Archive.isRefusal(e)) {
        confirmed = Optional.empty();
        refusal = Optional.of(e);
      }
      throw e;
    } finally {
      lock.unlock();
    }
  }

  private void endGeneration() {
    generation = Optional.empty();
    isWriting = false;
  }

  // The other nodes.

  private void follow(List<ArchiveReport> reports) {
    var written =
        ArchiveReport.newestMark(reports.stream().filter(ArchiveReport::isWriting).toList());
    if (written.isPresent()
        && bookmark.mark().map(own -> own.compareTo(written.get()) <= 0).orElse(true)
        && !written.equals(confirmed.map(Index::mark))) {
      confirm(archive.indexIfSound(written.get().object()).orElseThrow(() -> lacks(written.get())));
      elapsed.take();
    }
    var failed = reports.stream().flatMap(it -> it.problem().stream()).findFirst();
    if (failed.isPresent()) {
      throw new BackupException(
          failed.get().isRefusal() ? BackupException.Reason.REFUSED : BackupException.Reason.FAILED,
          failed.get().reason());
    }
  }

  private BackupException lacks(Mark written) {
    return archive.refused(
        "lacks "
            + written.object()
            + " on this node, although another node has written it. Check that all nodes reach"
            + " the same location.");
  }

  /** The bookmark comes first: without it, a restart could take a lost archive for a new one. */
  private void confirm(Index index) {
    bookmark.advanceTo(index.mark());
    reportedDamage().filter(it -> !it.isOfferedBy(index)).ifPresent(this::dismiss);
    confirmed = Optional.of(index);
    advancedNanos = nanoTime.getAsLong();
    consentNanos = OptionalLong.empty();
    refusal = Optional.empty();
    lastDrill = index.inventory().lastDrill().or(() -> lastDrill);
    gapRounds = 0;
    isUrgent = false;
    groups.release(index.positions());
  }

  // The archiver.

  /** A switch fails the requests to the old groups, which is no problem to report. */
  private boolean writeUnlessSwitched() {
    var layout = groups.grouping().layout();
    try {
      return write(Function.identity());
    } catch (IllegalStateException e) {
      if (layout.equals(groups.grouping().layout())) {
        throw e;
      }
      problem = Optional.empty();
      return true;
    }
  }

  private boolean write(Function<Index, Index> change) {
    try {
      var isBehind = holdsGeneration() && append(generation.orElseThrow(), change);
      problem = Optional.empty();
      return isBehind;
    } catch (RuntimeException e) {
      problem = Optional.of(new ArchiveReport.Problem(Causes.reasonOf(e), Archive.isRefusal(e)));
      throw e;
    }
  }

  private boolean holdsGeneration() {
    // While a new location is rolled out, the bookmarks of the old one say nothing about it.
    var others =
        groups.reports().stream().filter(it -> it.location().equals(bookmark.location())).toList();
    if (generation.filter(it -> isStillAtEnd(it, others)).isEmpty()) {
      endGeneration();
      var reports = Stream.concat(others.stream(), Stream.of(report())).toList();
      generation = takeover.attempt(reports, hasConsent(), isUrgent).map(Generation::new);
      generation.ifPresent(it -> lastWriter = Optional.of(it.claim.writer()));
      if (!generation.map(it -> it.end).equals(confirmed)) {
        elapsed.take(); // It may have been counted by another archiver.
      }
    }
    return generation.isPresent();
  }

  private boolean isStillAtEnd(Generation own, List<ArchiveReport> others) {
    var isPresent =
        own.hasSegments() ? archive.has(own.end.mark().object()) : archive.has(own.claim);
    return isPresent && ArchiveReport.newestMark(others).filter(own.end::precedes).isEmpty();
  }

  private boolean append(Generation own, Function<Index, Index> change) {
    var isRepeated = own.unconfirmed.isPresent();
    var upload = own.unconfirmed.orElseGet(() -> next(own, change.apply(own.end)));
    own.unconfirmed = Optional.of(upload);
    var object = upload.index().mark().object();
    if (!isRepeated || !archive.has(object)) {
      archive.put(upload.index(), upload.segment());
    }
    var damage = Archive.damageOf(() -> readBack(upload.index(), own.end));
    if (damage.isPresent() || !archive.isNewest(own.claim)) {
      endGeneration();
      if (damage.isPresent()) {
        throw damage.get();
      }
      return false;
    }
    own.unconfirmed = Optional.empty();
    own.end = upload.index();
    own.mayBeSealed = upload.endsWithSeal();
    confirm(own.end);
    isWriting = true;
    return isRepeated || upload.isCutShort();
  }

  /** Reads and links the segment as a restore does. */
  private void readBack(Index written, Index before) {
    var object = written.mark().object();
    var stored = archive.segment(object);
    var passesOver =
        written.inventory().holes().contains(new Inventory.Hole(before.end(), false))
            || before.isAtBeginning();
    var linked = stored.segment().after(passesOver ? written.positions() : before.positions());
    if (!stored.index().equals(written)
        || !linked.map(Segment::positions).equals(Optional.of(written.positions()))) {
      throw archive.damaged(object + " is read back with other content");
    }
  }

  private Upload next(Generation own, Index before) {
    var claim = own.claim;
    var began = clock.read();
    var layout = before.groups();
    var needed =
        before.inventory().bases().stream()
            .mapToLong(Base::offset)
            .reduce(before.end().offset(), Math::max);
    if (!groups.grouping().layouts().contains(layout)) {
      var cause = "A regrouping has deleted groups whose last writes it lacks.";
      return passOver(claim, before, cause, needed, began);
    }
    var surveys = groups.survey(layout);
    if (Index.clusterOf(surveys.stream().map(Groups.Survey::newest).toList()) != before.cluster()) {
      endGeneration();
      throw Takeover.ofAnotherCluster(archive);
    } else if (before.isAtBeginning()) {
      return passOver(claim, before, "", needed, began);
    }
    var builder = new SegmentBuilder(before, surveys, segmentBytes);
    var switched = groups.switched().filter(it -> it.from().equals(layout));
    try {
      if (switched.isPresent()) {
        // The new groups may have earlier writes, so this round's time does not count.
        var ends = groups.fences(layout);
        var to = switched.get().to();
        return Groups.positionsAt(ends, surveys).equals(before.positions())
            ? upload(
                claim, before, to, SegmentBuilder.crossing(before, groups, to), Optional.empty())
            : upload(
                claim,
                before,
                layout,
                builder.build(switched.get().floor(), ends),
                Optional.empty());
      } else if (needed == before.end().offset() && builder.isIdle() && !own.mayBeSealed) {
        var segment = Segment.empty(needed, before.positions());
        return upload(claim, before, layout, segment, Optional.of(began));
      }
      var segment = builder.build(groups.settle(layout, needed), groups.fences(layout));
      return upload(
          claim, before, layout, segment, Optional.of(began).filter(it -> !builder.isCutShort()));
    } catch (SegmentBuilder.Diverged e) {
      endGeneration();
      throw e;
    } catch (SegmentBuilder.Gap gap) {
      if (!isPermanent(gap)) {
        throw gap;
      }
      return passOver(claim, before, gap.getMessage(), needed, began);
    }
  }

  /** A replica that does not answer may still have the batch. */
  private boolean isPermanent(SegmentBuilder.Gap gap) {
    if (gapRounds++ == 0) {
      gapSinceNanos = nanoTime.getAsLong();
    }
    return gapRounds > GAP_ROUNDS
        && (gap.haveAllAnswered || nanoTime.getAsLong() - gapSinceNanos >= GAP_PATIENCE.toNanos());
  }

  /**
   * Passes over all batches so far, to the groups that serve. A base that begins after it has them.
   *
   * @param cause of the hole, unless the index has one at its end
   */
  private Upload passOver(
      Claim claim, Index before, String cause, long atLeast, ClockReading began) {
    var layout = groups.grouping().layout();
    groups.settle(layout, 0); // New groups keep no backlog before their opening.
    var positions = Groups.positionsAt(groups.fences(layout), groups.survey(layout));
    var segment = Segment.empty(groups.settle(layout, atLeast), positions);
    var after = before;
    if (!before.isAtBeginning()) {
      after = before.withHole(cause);
      LOG.warn("{}", after.inventory().lastLoss().orElseThrow().reason());
    }
    return upload(claim, after, layout, segment, Optional.of(began));
  }

  /**
   * @param began empty unless the segment has all writes that were acknowledged before it
   */
  private Upload upload(
      Claim claim,
      Index before,
      GroupLayout layout,
      Segment segment,
      Optional<ClockReading> began) {
    var round =
        new Timeline.Round(
            began,
            clock.baselineMicros() / 1000,
            clock.observedSinceMillis(),
            clock.revokedRange());
    var times = before.timeline().after(before.end().segment() + 1, segment, round);
    var content = Archive.compress(segment);
    return new Upload(
        before.after(
            claim, groups.format(), layout, segment, content.length, times, elapsed.take()),
        content,
        began.isEmpty(),
        segment.endsWithSeal());
  }
}
