package io.pekkoraft.internal.core.common.util;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Determines which event group stores which persistence ids. An event group is a Raft group that
 * stores a share of the event store's entities. Pekko hashes each persistence id to one of 1024
 * slices, and each of the {@code count} groups owns a contiguous block of slices, which is fixed
 * for a given layout.
 *
 * <p>Groups are numbered from 0. For example, {@code GroupLayout(2)} has the group {@code events-0}
 * with the slices 0 to 511, and the group {@code events-1} with the remaining slices.
 */
public record GroupLayout(int count) {

  /** The name of an event group is this prefix followed by its number. */
  public static final String NAME_PREFIX = "events-";

  private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,8}");

  public GroupLayout {
    if (count < 1 || count > Slices.COUNT) {
      throw new IllegalArgumentException(
          "The number of groups must be from 1 to " + Slices.COUNT + ", but was " + count + ".");
    }
  }

  /**
   * Returns the number that follows {@code prefix} in the name of a numbered group, such as 3 in
   * {@code events-3}. Returns empty for any other name.
   */
  public static Optional<Integer> numberIn(String name, String prefix) {
    return Optional.of(name)
        .filter(it -> it.startsWith(prefix))
        .map(it -> it.substring(prefix.length()))
        .filter(NUMBER.asMatchPredicate())
        .map(Integer::valueOf);
  }

  public List<Integer> numbers() {
    return IntStream.range(0, count).boxed().toList();
  }

  public int numberOfSlice(int slice) {
    return Slices.groupOfSlice(slice, count);
  }

  public int numberOfId(String persistenceId) {
    return numberOfSlice(Slices.sliceOf(persistenceId));
  }

  /**
   * Returns the numbers of the groups that own at least one slice from {@code minSlice} to {@code
   * maxSlice}. Both bounds are inclusive.
   */
  public List<Integer> numbersOfSlices(int minSlice, int maxSlice) {
    return IntStream.rangeClosed(numberOfSlice(minSlice), numberOfSlice(maxSlice)).boxed().toList();
  }

  /**
   * Returns the numbers of the groups in this layout that share at least one slice with the group
   * {@code number} of the layout {@code other}.
   */
  public List<Integer> overlapping(GroupLayout other, int number) {
    return numbersOfSlices(other.firstSliceOf(number), other.lastSliceOf(number));
  }

  public int firstSliceOf(int number) {
    return Slices.firstSliceOf(number, count);
  }

  public int lastSliceOf(int number) {
    return firstSliceOf(number + 1) - 1;
  }
}
