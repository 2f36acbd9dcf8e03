package io.pekkoraft.internal.common.util;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Says which Raft group stores which persistence ids. Pekko hashes each id to one of 1024 slices,
 * and each group of a layout has a contiguous block of them, which never changes.
 *
 * <p>A group's <em>number</em> names it, and is never used again in its cluster. Its <em>index in
 * the layout</em> counts from 0. For example, {@code GroupLayout(3, 2)} has the group {@code
 * events-3} at index 0 with the slices 0 to 511, and {@code events-4} at index 1 with the rest.
 *
 * @param first the number of the first group; the others follow it
 */
public record GroupLayout(int first, int count) {

  /** The name of an event group is this prefix followed by its number. */
  public static final String NAME_PREFIX = "events-";

  private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,8}");

  public GroupLayout {
    if (first < 0 || count < 1 || count > Slices.COUNT) {
      throw new IllegalArgumentException(
          "The number of groups must be from 1 to " + Slices.COUNT + ", but was " + count + ".");
    }
  }

  /** The number in the name of a group, which follows a prefix; empty for any other name. */
  public static Optional<Integer> numberIn(String name, String prefix) {
    return Optional.of(name)
        .filter(it -> it.startsWith(prefix))
        .map(it -> it.substring(prefix.length()))
        .filter(NUMBER.asMatchPredicate())
        .map(Integer::valueOf);
  }

  public List<Integer> numbers() {
    return IntStream.range(first, first + count).boxed().toList();
  }

  public boolean contains(int number) {
    return first <= number && number < first + count;
  }

  public int numberAt(int index) {
    return first + index;
  }

  public int indexOf(int number) {
    return number - first;
  }

  public int numberOfSlice(int slice) {
    return numberAt(Slices.groupOfSlice(slice, count));
  }

  public int numberOfId(String persistenceId) {
    return numberOfSlice(Slices.sliceOf(persistenceId));
  }

  /** The groups that have any of these slices. Both bounds are inclusive. */
  public List<Integer> numbersOfSlices(int minSlice, int maxSlice) {
    return IntStream.rangeClosed(numberOfSlice(minSlice), numberOfSlice(maxSlice)).boxed().toList();
  }

  /** The groups of this layout that share a slice with a group of another. */
  public List<Integer> overlapping(GroupLayout other, int number) {
    return numbersOfSlices(other.firstSliceOf(number), other.lastSliceOf(number));
  }

  public int firstSliceOf(int number) {
    return Slices.firstSliceOf(indexOf(number), count);
  }

  public int lastSliceOf(int number) {
    return firstSliceOf(number + 1) - 1;
  }
}
