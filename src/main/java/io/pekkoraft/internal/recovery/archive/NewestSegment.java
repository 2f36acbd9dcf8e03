package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The result of a search for the newest segment, whose catalog describes the whole archive.
 *
 * <p>The last name in a listing is not reliable: some servers end a listing early, or list deleted
 * objects. So a listing is only a hint, and the search asks for numbered objects by name: first for
 * the markers of the generations, then for the segments of the newest one. It doubles its step
 * until an object is missing, and then halves it. A day's 17 280 segments take about 40 requests.
 *
 * @param lastGeneration the highest generation that has begun; 0 if the location has no archive
 * @param catalog that of the newest segment that can be read as a whole. Its archiver may not have
 *     confirmed it
 * @param damage present if a newer segment exists, but can't be read
 */
record NewestSegment(
    int lastGeneration, Optional<ArchiveCatalog> catalog, Optional<BackupException> damage) {
  /** The distances at which the search looks beyond the last object, in case some are lost. */
  private static final List<Integer> LOOKAHEAD = List.of(1, 2, 3, 4, 16, 256);

  /** Limits how often it looks ahead, because a running archiver keeps adding objects. */
  private static final int MAX_GAPS = 8;

  private static final Pattern MARKER = Pattern.compile("claims/(\\d{1,9})");
  private static final Pattern SEGMENT =
      Pattern.compile("generation-\\d+/(\\w+)/segment-(\\d{1,18})");

  /** Searches with listings as hints. For a restore, which knows nothing about the archive. */
  static NewestSegment search(Archive archive) {
    var listed =
        matches(archive, Archive.MARKERS, MARKER)
            .mapToLong(it -> Long.parseLong(it.group(1)))
            .max();
    var last = (int) lastExisting(archive::hasBegun, listed.orElse(0));
    var marked = searchBackwards(archive, last, last, number -> listedIn(archive, number));
    if (listedIn(archive, last + 1).isEmpty()) {
      return marked;
    }
    // The newest marker may be lost. But the folder may also be a remnant of an emptied archive,
    // into which an upload has arrived late. Its segments are then older by their ids.
    var unmarked = searchBackwards(archive, last, last + 1, number -> listedIn(archive, number));
    return unmarked.precedes(marked) ? marked : unmarked;
  }

  private boolean precedes(NewestSegment other) {
    return other
        .catalog
        .flatMap(it -> catalog.filter(own -> own.precedes(it.segmentId())))
        .isPresent();
  }

  /** Searches from a segment that a node has seen, without listings. For a running cluster. */
  static NewestSegment searchFrom(Optional<SegmentId> lastSeen, Archive archive) {
    var known = lastSeen.filter(it -> archive.has(it.object()));
    var last =
        (int) lastExisting(archive::hasBegun, known.map(it -> it.generation().number()).orElse(0));
    return searchBackwards(
        archive,
        last,
        last,
        number ->
            known
                .filter(it -> it.generation().number() == number)
                .map(it -> Map.of(it.generation(), it.ordinal()))
                .orElse(Map.of()));
  }

  private static Stream<Matcher> matches(Archive archive, String folder, Pattern name) {
    return archive.store().list(folder).keySet().stream()
        .map(name::matcher)
        .filter(Matcher::matches);
  }

  /** The last ordinal that the listing shows in each folder with this generation number. */
  private static Map<ArchiveGeneration, Long> listedIn(Archive archive, int number) {
    var listed = new LinkedHashMap<ArchiveGeneration, Long>();
    matches(archive, ArchiveGeneration.folderOf(number), SEGMENT)
        .forEach(
            it ->
                listed.merge(
                    new ArchiveGeneration(number, it.group(1)),
                    Long.parseLong(it.group(2)),
                    Math::max));
    listed.entrySet().removeIf(it -> isOnlyListed(it.getKey(), it.getValue(), archive));
    return listed;
  }

  /** Whether a listed folder does not exist, because it belongs to a deleted archive. */
  private static boolean isOnlyListed(
      ArchiveGeneration generation, long lastOrdinal, Archive archive) {
    return !archive.has(generation)
        && LongStream.rangeClosed(1, lastOrdinal)
            .noneMatch(it -> archive.has(generation.segment(it)));
  }

  /** Goes back from generation {@code highest} until one has an intact segment. */
  private static NewestSegment searchBackwards(
      Archive archive, int last, int highest, IntFunction<Map<ArchiveGeneration, Long>> hints) {
    var damage = new ArrayList<BackupException>();
    var found = new ArrayList<ArchiveCatalog>();
    for (var number = highest; number > 0 && found.isEmpty(); number--) {
      var candidates = new LinkedHashMap<>(hints.apply(number));
      archive.generation(number).ifPresent(generation -> candidates.putIfAbsent(generation, 0L));
      candidates.forEach(
          (generation, hint) ->
              newestOf(generation, hint, archive, damage::add).ifPresent(found::add));
    }
    return new NewestSegment(
        last,
        found.stream().max(Comparator.comparing(ArchiveCatalog::segmentId)),
        damage.stream().findFirst());
  }

  private static Optional<ArchiveCatalog> newestOf(
      ArchiveGeneration generation, long hint, Archive archive, Consumer<BackupException> damage) {
    var found = new ArrayList<ArchiveCatalog>();
    for (var ordinal = lastExisting(it -> archive.has(generation.segment(it)), hint);
        ordinal > 0 && found.isEmpty();
        ordinal--) {
      var object = generation.segment(ordinal);
      Archive.damageOf(() -> found.add(archive.segment(object).catalog())).ifPresent(damage);
    }
    return found.stream().findFirst();
  }

  /**
   * Finds the highest number that exists, with a logarithmic number of tests.
   *
   * @param hint a number that is said to exist, or 0
   * @return at least {@code hint}
   */
  static long lastExisting(LongPredicate exists, long hint) {
    var last = hint;
    for (var gaps = 0; gaps < MAX_GAPS; gaps++) {
      var from = last;
      var next = LOOKAHEAD.stream().filter(it -> exists.test(from + it)).findFirst();
      if (next.isEmpty()) {
        break;
      }
      last += next.get();
      var step = 1L;
      for (; exists.test(last + step); step *= 2) {
        last += step;
      }
      for (step /= 2; step > 0; step /= 2) {
        last += exists.test(last + step) ? step : 0;
      }
    }
    return last;
  }
}
