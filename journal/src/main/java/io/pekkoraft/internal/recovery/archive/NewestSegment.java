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
 * The result of searching the backup archive for its newest segment. A segment is one uploaded
 * object with a range of writes. It starts with an {@link ArchiveCatalog}, and the catalog of the
 * newest segment describes the whole archive. Segments are numbered within an {@link
 * ArchiveGeneration} (a period in which one node writes the archive). Each archive generation has a
 * numbered marker object, and a folder for its segments.
 *
 * <p>Taking the last name in a listing is not reliable, because some servers truncate listings or
 * list deleted objects. The search therefore uses a listing only as a hint, and probes for numbered
 * objects by name: first for the markers, and then for the segments of the newest archive
 * generation. It doubles its step size until an object is missing, and then continues with a binary
 * search. One upload every 5 seconds (the default) makes 17,280 segments a day, and searching them
 * takes about 40 requests.
 *
 * @param lastGeneration the result of the search for markers. It is normally the number of the
 *     newest archive generation, or 0 if there is no archive
 * @param catalog the catalog of the newest segment that can be read completely. The node that
 *     uploaded the segment might not have verified the upload yet
 * @param damage the read error, if a newer segment exists but cannot be read
 */
record NewestSegment(
    int lastGeneration, Optional<ArchiveCatalog> catalog, Optional<BackupException> damage) {
  /**
   * The distances at which the search probes beyond the last object found, in case some objects in
   * between are lost.
   */
  private static final List<Integer> LOOKAHEAD = List.of(1, 2, 3, 4, 16, 256);

  /**
   * The maximum number of times that a search probes ahead and continues. Without a limit, the
   * search might not finish, because the node that writes the archive keeps adding objects.
   */
  private static final int MAX_GAPS = 8;

  private static final Pattern MARKER = Pattern.compile("claims/(\\d{1,9})");
  private static final Pattern SEGMENT =
      Pattern.compile("generation-\\d+/(\\w+)/segment-(\\d{1,18})");

  /**
   * Searches for the newest segment, using listings as hints. This method also works for callers
   * that know nothing about the archive yet, such as a restore.
   */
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
    // The generation after the last marker has a folder. Its marker may have been lost, so search
    // that folder too. But the folder may also be a leftover: an earlier archive at this location
    // was deleted, and one of its uploads arrived only afterward. A higher generation number
    // therefore does not prove that a segment is newer, so compare the SegmentIds instead. After
    // such a deletion, a cluster that has used the earlier archive refuses to write here until an
    // operator overrides the refusal with `ctl claim-archive`. Each SegmentId counts these
    // overrides. The id with the higher count is newer. If the counts are equal, the segment's
    // number within the whole archive decides.
    var unmarked = searchBackwards(archive, last, last + 1, number -> listedIn(archive, number));
    return unmarked.precedes(marked) ? marked : unmarked;
  }

  private boolean precedes(NewestSegment other) {
    return other
        .catalog
        .flatMap(it -> catalog.filter(own -> own.precedes(it.segmentId())))
        .isPresent();
  }

  /**
   * Searches for the newest segment without listings, starting from a segment that a node has seen.
   * The nodes of a running cluster use this method.
   */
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

  /**
   * Lists the folders of the archive generations with the given number, and returns the highest
   * segment ordinal (the number of a segment within its generation) that the listing shows in each
   * folder. There is normally at most one such folder, but some servers let two nodes create the
   * same marker, and each node then writes to its own folder.
   */
  private static Map<ArchiveGeneration, Long> listedIn(Archive archive, int number) {
    var listed = new LinkedHashMap<ArchiveGeneration, Long>();
    matches(archive, ArchiveGeneration.folderOf(number), SEGMENT)
        .forEach(it ->
            listed.merge(
                new ArchiveGeneration(number, it.group(1)),
                Long.parseLong(it.group(2)),
                Math::max));
    listed.entrySet().removeIf(it -> isOnlyListed(it.getKey(), it.getValue(), archive));
    return listed;
  }

  /**
   * Returns true if a folder appears in a listing, but neither its marker nor any of its segments
   * up to {@code lastOrdinal} exists. Such a folder belongs to a deleted archive.
   */
  private static boolean isOnlyListed(
      ArchiveGeneration generation, long lastOrdinal, Archive archive) {
    return !archive.has(generation)
        && LongStream.rangeClosed(1, lastOrdinal)
            .noneMatch(it -> archive.has(generation.segment(it)));
  }

  /**
   * Searches the archive generations from number {@code highest} downward, until it finds a
   * generation with an intact segment.
   */
  private static NewestSegment searchBackwards(
      Archive archive, int last, int highest, IntFunction<Map<ArchiveGeneration, Long>> hints) {
    var damage = new ArrayList<BackupException>();
    var found = new ArrayList<ArchiveCatalog>();
    for (var number = highest; number > 0 && found.isEmpty(); number--) {
      var candidates = new LinkedHashMap<>(hints.apply(number));
      archive.generation(number).ifPresent(generation -> candidates.putIfAbsent(generation, 0L));
      candidates.forEach((generation, hint) ->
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
   * Returns the highest number for which {@code exists} is true, using a logarithmic number of
   * probes. The search can pass over a few missing numbers; see {@link #LOOKAHEAD}.
   *
   * @param hint a number that is believed to exist, or 0
   * @return a number that is at least {@code hint}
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
