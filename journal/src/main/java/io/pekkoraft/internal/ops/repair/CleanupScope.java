package io.pekkoraft.internal.ops.repair;

import io.pekkoraft.internal.core.common.values.WrittenAsWord;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * Describes what a {@link CleanupRun} deletes: which kind of data, and for which persistence ids. A
 * scope is immutable. Its methods throw an {@link IllegalArgumentException} if the resulting scope
 * would be invalid.
 *
 * <p>This example selects the shopping carts that have not been written for 90 days, even though
 * the application is still using the entity type:
 *
 * <pre>{@code
 * CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, "Cart|")
 *     .olderThan(Duration.ofDays(90))
 *     .with(RepairOption.IN_USE);
 * }</pre>
 *
 * @param id a persistence id or, if {@code byPrefix} is true, a prefix of persistence ids
 * @param from the lowest sequence number to delete. It must be 0 unless snapshots are deleted
 * @param to the highest sequence number to delete, or empty for the default that each {@link Data}
 *     constant describes. It must be empty if whole entities are deleted
 * @param minAge the minimum age of the selected entities' data (see {@link #olderThan}), or empty
 *     for any age
 */
public record CleanupScope(
    Data data,
    String id,
    boolean byPrefix,
    long from,
    Optional<Long> to,
    Optional<Duration> minAge,
    Set<RepairOption> options) {
  /** The kind of data that a cleanup deletes. */
  public enum Data implements WrittenAsWord {
    /**
     * Deletes whole entities, with their events, snapshots and durable state. The queries for
     * persistence ids no longer return the entity's id afterwards. If the entity's actor is running
     * and has stored events or a durable state in this store, its next write of such data fails.
     */
    ENTITIES,
    /**
     * Deletes events. By default, these are the events up to the sequence number of the entity's
     * newest snapshot.
     */
    EVENTS,
    /** Deletes snapshots. By default, all snapshots of the entity are deleted. */
    SNAPSHOTS
  }

  public CleanupScope {

    require(
        0 <= from && from <= to.orElse(from), "The sequence numbers must be a range from 0 on.");
    require(
        from == 0 || data == Data.SNAPSHOTS,
        "A first sequence number can be given only when snapshots are deleted.");
    require(
        to.isEmpty() || data != Data.ENTITIES,
        "A last sequence number can't be given when whole entities are deleted.");
    require(minAge.filter(Duration::isNegative).isEmpty(), "The age must not be negative.");
    options = Set.copyOf(options);
  }

  /** Returns a scope that selects the data of one persistence id. */
  public static CleanupScope ofId(Data data, String persistenceId) {
    return new CleanupScope(
        data, persistenceId, false, 0, Optional.empty(), Optional.empty(), Set.of());
  }

  /**
   * Returns a scope that selects the data of all persistence ids that start with a prefix, such as
   * {@code "Cart|"}.
   */
  public static CleanupScope ofPrefix(Data data, String prefix) {
    return new CleanupScope(data, prefix, true, 0, Optional.empty(), Optional.empty(), Set.of());
  }

  /**
   * Returns a copy that selects only the sequence numbers from {@code min} to {@code max}, both
   * inclusive. For events, {@code min} must be 0.
   */
  public CleanupScope between(long min, long max) {
    return new CleanupScope(data, id, byPrefix, min, Optional.of(max), minAge, options);
  }

  /**
   * Returns a copy that selects only entities whose last event, snapshots and durable state are all
   * at least {@code age} old, according to their timestamps. An entity that has no events,
   * snapshots or state counts as old enough.
   */
  public CleanupScope olderThan(Duration age) {
    return new CleanupScope(data, id, byPrefix, from, to, Optional.of(age), options);
  }

  /** Returns a copy with an additional option. */
  public CleanupScope with(RepairOption option) {
    var more = EnumSet.of(option);
    more.addAll(options);
    return new CleanupScope(data, id, byPrefix, from, to, minAge, more);
  }

  private static void require(boolean isValid, String rule) {
    if (!isValid) {
      throw new IllegalArgumentException(rule);
    }
  }
}
