package io.pekkoraft.internal.archive;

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
 * Finds the newest segment by asking for names. A listing may be late, short or stale, so it only
 * says where to look.
 *
 * @param lastGeneration the highest that is claimed; 0 if the location has no archive
 * @param index that of the newest segment that can be read as a whole. Its writer may have found it
 *     damaged, or may have crashed before it read it back
 * @param damage of a newer segment
 */
record EndSearch(int lastGeneration, Optional<Index> index, Optional<BackupException> damage) {
  /** How far to look beyond a missing object. */
  private static final List<Integer> LOOKAHEAD = List.of(1, 2, 3, 4, 16, 256);

  /** A running archiver adds objects during the search, which must end all the same. */
  private static final int MAX_HOLES = 8;

  private static final Pattern CLAIM = Pattern.compile("claims/(\\d{1,9})");
  private static final Pattern SEGMENT =
      Pattern.compile("generation-\\d+/(\\w+)/segment-(\\d{1,18})");

  /** For a restore, which has no other knowledge. */
  static EndSearch thorough(Archive archive) {
    var listed =
        matches(archive, Archive.CLAIMS, CLAIM).mapToLong(it -> Long.parseLong(it.group(1))).max();
    var last = (int) last(archive::isClaimed, listed.orElse(0));
    // The claim of the newest generation may be the object that is missing.
    return search(archive, last, last + 1, generation -> listedIn(archive, generation));
  }

  /** For an archiver. It needs no listing, because the nodes know how far the archive has come. */
  static EndSearch from(Optional<Mark> mark, Archive archive) {
    var known = mark.filter(it -> archive.has(it.object()));
    var last = (int) last(archive::isClaimed, known.map(it -> it.claim().generation()).orElse(0));
    return search(
        archive,
        last,
        last,
        generation ->
            known
                .filter(it -> it.claim().generation() == generation)
                .map(it -> Map.of(it.claim(), it.ordinal()))
                .orElse(Map.of()));
  }

  private static Stream<Matcher> matches(Archive archive, String folder, Pattern name) {
    return archive.store().list(folder).keySet().stream()
        .map(name::matcher)
        .filter(Matcher::matches);
  }

  /** The last ordinal that the listing has of each writer. */
  private static Map<Claim, Long> listedIn(Archive archive, int generation) {
    var listed = new LinkedHashMap<Claim, Long>();
    matches(archive, Claim.folderOf(generation), SEGMENT)
        .forEach(
            it ->
                listed.merge(
                    new Claim(generation, it.group(1)), Long.parseLong(it.group(2)), Math::max));
    listed.entrySet().removeIf(it -> isOnlyListed(it.getKey(), it.getValue(), archive));
    return listed;
  }

  /**
   * A stale listing may show the writers of a deleted archive, whose generations began at 1 too.
   */
  private static boolean isOnlyListed(Claim claim, long lastOrdinal, Archive archive) {
    return !archive.has(claim)
        && LongStream.rangeClosed(1, lastOrdinal).noneMatch(it -> archive.has(claim.segment(it)));
  }

  private static EndSearch search(
      Archive archive, int last, int highest, IntFunction<Map<Claim, Long>> hints) {
    if (last == 0) {
      archive.requireNoFormerFormat();
    }
    var damage = new ArrayList<BackupException>();
    var found = new ArrayList<Index>();
    for (var generation = highest; generation > 0 && found.isEmpty(); generation--) {
      var writers = new LinkedHashMap<>(hints.apply(generation));
      archive.claimOf(generation).ifPresent(claim -> writers.putIfAbsent(claim, 0L));
      writers.forEach(
          (claim, hint) -> newestOf(claim, hint, archive, damage::add).ifPresent(found::add));
    }
    return new EndSearch(
        last, found.stream().max(Comparator.comparing(Index::mark)), damage.stream().findFirst());
  }

  private static Optional<Index> newestOf(
      Claim claim, long hint, Archive archive, Consumer<BackupException> damage) {
    var found = new ArrayList<Index>();
    for (var ordinal = last(it -> archive.has(claim.segment(it)), hint);
        ordinal > 0 && found.isEmpty();
        ordinal--) {
      var object = claim.segment(ordinal);
      Archive.damageOf(() -> found.add(archive.segment(object).index())).ifPresent(damage);
    }
    return found.stream().findFirst();
  }

  /**
   * The highest of the numbers from 1 on that exists, with a logarithmic number of questions.
   *
   * @param hint a number that is said to exist, or 0
   * @return at least {@code hint}
   */
  static long last(LongPredicate exists, long hint) {
    var last = hint;
    for (var holes = 0; holes < MAX_HOLES; holes++) {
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
