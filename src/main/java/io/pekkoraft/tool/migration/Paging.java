package io.pekkoraft.tool.migration;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Keyset pagination as a lazy stream. */
public final class Paging {
  private Paging() {}

  /**
   * @param after loads the page that follows an element; an empty page is the end
   */
  public static <T> Stream<T> stream(List<T> first, Function<T, List<T>> after) {
    return Stream.iterate(
            first, page -> !page.isEmpty(), page -> after.apply(page.get(page.size() - 1)))
        .flatMap(List::stream);
  }

  /** Unlike with {@code flatMap}, an iterator over the result does not buffer a whole part. */
  public static <T> Stream<T> concat(List<Stream<T>> parts) {
    return parts.stream().reduce(Stream.empty(), Stream::concat);
  }
}
