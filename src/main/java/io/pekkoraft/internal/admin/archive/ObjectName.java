package io.pekkoraft.internal.admin.archive;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a segment, or of the folder of a base backup. Names alone tell what can be restored.
 *
 * @param from a segment continues this offset. A base has at least the writes up to it
 * @param to the highest offset that the object can have
 * @param batches orders the segments with the same {@code to}, which have parts of a large write
 * @param id the beginning of a segment's SHA-256; random for a base
 */
record ObjectName(long chain, boolean isBase, long from, long to, long batches, String id) {
  static final int ID_LENGTH = 16;

  /** Puts each segment after the one that it continues. */
  static final Comparator<ObjectName> ORDER =
      Comparator.comparingLong(ObjectName::chain)
          .thenComparingLong(ObjectName::to)
          .thenComparingLong(ObjectName::batches);

  private static final Pattern NAME =
      Pattern.compile(
          "chain-N/(bases|segments)/N-N-N-([0-9a-f]{16})[./].*".replace("N", "([1-8]?\\d{1,18})"));

  /** The segment or base that an object belongs to. */
  static Optional<ObjectName> parse(String object) {
    return Optional.of(NAME.matcher(object))
        .filter(Matcher::matches)
        .map(
            name ->
                new ObjectName(
                    Long.parseLong(name.group(1)),
                    name.group(2).equals("bases"),
                    Long.parseLong(name.group(3)),
                    Long.parseLong(name.group(4)),
                    Long.parseLong(name.group(5)),
                    name.group(6)));
  }

  /** Whether this segment may have batches that a base lacks. */
  boolean follows(ObjectName base) {
    return chain == base.chain && (from >= base.from || to > base.from);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        isBase ? "chain-%d/bases/%d-%d-%d-%s/" : "chain-%d/segments/%d-%d-%d-%s.gz",
        chain,
        from,
        to,
        batches,
        id);
  }
}
