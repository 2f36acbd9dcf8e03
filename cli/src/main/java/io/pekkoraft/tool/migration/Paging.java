package io.pekkoraft.tool.migration;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Presents keyset pagination as a lazy stream, so that a migration can read a large result without
 * loading all of it into memory. Each page after the first is requested with the last element of
 * the previous page.
 */
public final class Paging {
  private Paging() {}

  /**
   * Returns a stream of the elements of {@code first} and of all following pages.
   *
   * @param after loads the page that follows the given element. An empty page completes the stream
   */
  public static <T> Stream<T> stream(List<T> first, Function<T, List<T>> after) {
    return Stream.iterate(
            first, page -> !page.isEmpty(), page -> after.apply(page.get(page.size() - 1)))
        .flatMap(List::stream);
  }

  /**
   * Concatenates streams. Unlike with {@code flatMap}, an iterator over the result does not buffer
   * all elements of one of the streams.
   */
  public static <T> Stream<T> concat(List<Stream<T>> parts) {
    return parts.stream().reduce(Stream.empty(), Stream::concat);
  }
}
