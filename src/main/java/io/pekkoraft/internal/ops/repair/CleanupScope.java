package io.pekkoraft.internal.ops.repair;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * Describes a deletion for {@link CleanupRun}: which data, and of which persistence ids. It is
 * immutable. Its methods throw an {@link IllegalArgumentException} if the description makes no
 * sense.
 *
 * <pre>{@code
 * CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, "Cart|")
 *     .olderThan(Duration.ofDays(90))
 *     .with(RepairOption.IN_USE);
 * }</pre>
 *
 * @param id a persistence id, or with {@code byPrefix} the beginning of many
 * @param from the lowest sequence number; only for snapshots
 * @param to the highest sequence number; only for events and snapshots
 * @param minAge see {@link #olderThan}
 */
public record CleanupScope(
    Data data,
    String id,
    boolean byPrefix,
    long from,
    Optional<Long> to,
    Optional<Duration> minAge,
    Set<RepairOption> options) {
  /** What is deleted. */
  public enum Data {
    /**
     * Events, snapshots and durable state. The id is no longer listed, and the next write of a
     * running actor fails.
     */
    ENTITIES,
    /** By default, the events that the newest snapshot includes. */
    EVENTS,
    /** By default, all snapshots. */
    SNAPSHOTS
  }

  public CleanupScope {

    require(
        0 <= from && from <= to.orElse(from), "The sequence numbers must be a range from 0 on.");
    require(from == 0 || data == Data.SNAPSHOTS, "Only snapshots can be deleted from a number on.");
    require(to.isEmpty() || data != Data.ENTITIES, "Entities are deleted with all their numbers.");
    require(minAge.filter(Duration::isNegative).isEmpty(), "The age must not be negative.");
    options = Set.copyOf(options);
  }

  /** Deletes data of one persistence id. */
  public static CleanupScope ofId(Data data, String persistenceId) {
    return new CleanupScope(
        data, persistenceId, false, 0, Optional.empty(), Optional.empty(), Set.of());
  }

  /** Deletes data of all persistence ids that begin with a prefix, such as {@code "Cart|"}. */
  public static CleanupScope ofPrefix(Data data, String prefix) {
    return new CleanupScope(data, prefix, true, 0, Optional.empty(), Optional.empty(), Set.of());
  }

  /**
   * Deletes only these sequence numbers. Both bounds are inclusive. For events, {@code min} must be
   * 0.
   */
  public CleanupScope between(long min, long max) {
    return new CleanupScope(data, id, byPrefix, min, Optional.of(max), minAge, options);
  }

  /**
   * Selects only the ids whose last event, snapshots and durable state all have this age, by their
   * timestamps. An id that has none of them counts as old.
   */
  public CleanupScope olderThan(Duration age) {
    return new CleanupScope(data, id, byPrefix, from, to, Optional.of(age), options);
  }

  /** Adds an option. */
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
