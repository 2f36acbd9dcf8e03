package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.backup.BackupException;
import io.pekkoraft.backup.BackupProgress;
import io.pekkoraft.backup.RestorableRange;
import io.pekkoraft.internal.admin.backup.BackupDirectory;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What an archive can restore, by one listing of its objects. The methods throw a {@link
 * BackupException}.
 */
public final class Catalog {
  private final Archive archive;
  private final Optional<ChainHead> head;
  private final SortedMap<String, Long> objects;
  private final List<ObjectName> segments;

  /** One for each complete base, the oldest first. */
  private final List<Run> runs;

  /**
   * A base, and the segments that continue it without a gap.
   *
   * @param end the offset that they reach
   */
  record Run(ObjectName base, List<ObjectName> segments, long end) {
    boolean covers(long offset) {
      return base.to() <= offset && offset <= end;
    }
  }

  Catalog(Archive archive) {
    this.archive = archive;
    this.head = archive.head(); // Read first, so that the listing has all that it refers to.
    this.objects = archive.store().list("");
    var names =
        objects.keySet().stream()
            .flatMap(it -> ObjectName.parse(it).stream())
            .distinct()
            .sorted(ObjectName.ORDER)
            .toList();
    this.segments =
        names.stream().filter(it -> !it.isBase() && objects.containsKey(it.toString())).toList();
    this.runs =
        names.stream()
            .filter(it -> it.isBase() && objects.containsKey(it + BackupDirectory.CHECKSUMS))
            .map(this::runFrom)
            .toList();
  }

  private Run runFrom(ObjectName base) {
    var linked = new ArrayList<ObjectName>();
    var end = base.from();
    for (var segment : segments) {
      if (segment.follows(base) && segment.from() <= end) {
        linked.add(segment);
        end = segment.to();
      }
    }
    return new Run(base, linked, end);
  }

  Archive archive() {
    return archive;
  }

  long sizeOf(ObjectName segment) {
    return objects.get(segment.toString());
  }

  boolean isOwner(String cluster) {
    return objects.containsKey(Archive.OWNERS + cluster)
        || head.filter(it -> it.cluster().equals(cluster)).isPresent();
  }

  /** The bases from which the segments lead to {@code end}, the oldest first. */
  List<ObjectName> basesOf(ChainHead end) {
    return runs.stream().filter(run -> reaches(run, end)).map(Run::base).toList();
  }

  private static boolean reaches(Run run, ChainHead end) {
    return run.base().chain() == end.chain() && run.end() >= end.through();
  }

  private Stream<Run> usable() {
    return runs.stream().filter(run -> run.covers(run.end()));
  }

  private RestorableRange rangeOf(Run run) {
    var last = Instants.lastWithin(run.end());
    return new RestorableRange(
        Instants.lastWithin(run.base().to()),
        head.filter(it -> reaches(run, it))
            .flatMap(ChainHead::newest)
            .filter(last::isBefore)
            .orElse(last));
  }

  /** In ascending order. */
  public List<RestorableRange> ranges() {
    var ranges = new ArrayDeque<RestorableRange>();
    for (var range :
        usable().map(this::rangeOf).sorted(Comparator.comparing(RestorableRange::first)).toList()) {
      if (ranges.isEmpty() || range.first().isAfter(ranges.getLast().last())) {
        ranges.add(range);
      } else if (range.last().isAfter(ranges.getLast().last())) {
        ranges.add(new RestorableRange(ranges.removeLast().first(), range.last()));
      }
    }
    return List.copyOf(ranges);
  }

  /** The newest restorable instant that needs no write above the offset. */
  Optional<Instant> newestWithin(long offset) {
    return usable()
        .filter(run -> run.base().to() <= offset)
        .map(run -> Instants.lastWithin(Math.min(offset, run.end())))
        .max(Comparator.naturalOrder());
  }

  /** Adds the last good instant to a report of damage that affects the writes above an offset. */
  BackupException withLastGood(BackupException error, long offset) {
    return error.reason() != BackupException.Reason.DAMAGED
        ? error
        : new BackupException(
            error.reason(),
            error.getMessage()
                + newestWithin(offset)
                    .map(
                        time ->
                            " The last good instant before the damage is "
                                + time
                                + ": restore it with --time.")
                    .orElse(" No earlier instant can be restored.")
                + " Nothing was changed.");
  }

  /**
   * Plans a restore from the newest base that suits.
   *
   * @param time empty for the end of the archive
   */
  public RollForward to(Optional<Instant> time) {
    requireAny();
    if (time.isEmpty()) {
      var run =
          usable()
              .reduce((older, newer) -> older.end() > newer.end() ? older : newer)
              .orElseThrow();
      requireHead();
      requireUnbroken(run);
      if (head.get().chain() != run.base().chain()) {
        throw withLastGood(
            archive.damaged(
                "its newest writes have no complete base backup, or "
                    + Archive.HEAD
                    + " belongs to other objects"),
            run.end());
      }
      return new RollForward(this, run, run.end(), rangeOf(run).last());
    }
    var instant = time.get().truncatedTo(ChronoUnit.MICROS);
    var begun = usable().filter(run -> !rangeOf(run).first().isAfter(instant)).toList();
    var suitable =
        begun.stream()
            .filter(run -> !rangeOf(run).last().isBefore(instant))
            .reduce((older, newer) -> newer);
    if (suitable.isEmpty()) {
      begun.stream().reduce((older, newer) -> newer).ifPresent(this::requireUnbroken);
      throw archive.refused(
          "can't restore " + instant + ". It has " + ranges() + ". Nothing was changed.");
    }
    return new RollForward(
        this, suitable.get(), Math.min(Instants.offsetAt(instant), suitable.get().end()), instant);
  }

  private void requireAny() {
    if (usable().findAny().isEmpty()) {
      runs.forEach(this::requireUnbroken);
      throw archive.refused(
          "has no restorable instant. Check the location, and the archive's line in `pekko-raft ctl"
              + " status`.");
    }
  }

  private void requireHead() {
    if (head.isEmpty()) {
      throw withLastGood(
          archive.damaged(Archive.HEAD + " is missing or unreadable, so its end is unknown"),
          Long.MAX_VALUE);
    }
  }

  private void requireUnbroken(Run run) {
    if (segments.stream().anyMatch(it -> it.follows(run.base()) && it.to() > run.end())
        || head.filter(it -> it.chain() == run.base().chain() && it.through() > run.end())
            .isPresent()) {
      throw withLastGood(
          archive.damaged("the segment after offset " + run.end() + " is missing"), run.end());
    }
  }

  /** Reads all bases, and the segments from each to the next. */
  public List<RestorableRange> verify(Consumer<BackupProgress> progress) {
    requireAny();
    var total = objects.values().stream().mapToLong(size -> size).sum();
    var done = new AtomicLong();
    LongConsumer read =
        bytes ->
            progress.accept(
                new BackupProgress(
                    done.addAndGet(bytes), Math.min(1, (double) done.get() / total)));
    for (var run : usable().toList()) {
      var end =
          usable()
              .map(Run::base)
              .filter(next -> next.chain() == run.base().chain() && next.to() > run.base().to())
              .mapToLong(ObjectName::to)
              .reduce(run.end(), Math::min);
      var steps = new RollForward(this, run, end, Instants.lastWithin(end));
      steps.verifyBase(read);
      while (steps.applyNext((group, changes) -> {}, read)) {}
      if (end == run.end()) {
        requireUnbroken(run);
      }
    }
    to(Optional.empty());
    progress.accept(new BackupProgress(done.get(), 1));
    return ranges();
  }

  /**
   * The newest restorable base at or before an offset. All later instants need nothing older. A
   * chain above that of {@code end} is abandoned or foreign, and replaces nothing.
   */
  Optional<ObjectName> baseAt(long offset, ChainHead end) {
    return usable()
        .map(Run::base)
        .filter(base -> base.to() <= offset && base.chain() <= end.chain())
        .reduce((older, newer) -> newer);
  }

  /** The objects that only older bases need. The marks of complete bases come first. */
  List<String> before(ObjectName base) {
    var kept =
        runs.stream().map(Run::base).filter(it -> ObjectName.ORDER.compare(it, base) >= 0).toList();
    Predicate<ObjectName> isExpired =
        name ->
            ObjectName.ORDER.compare(name, base) < 0
                && (name.isBase() || kept.stream().noneMatch(name::follows));
    return objects.keySet().stream()
        .filter(object -> ObjectName.parse(object).filter(isExpired).isPresent())
        .sorted(Comparator.comparing(object -> !object.endsWith(BackupDirectory.CHECKSUMS)))
        .toList();
  }
}
