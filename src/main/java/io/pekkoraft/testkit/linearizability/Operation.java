package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.Query;
import java.util.Optional;

/**
 * One command or query of a {@link History}, from its call to its return. Call and return are
 * positions in the history's order of events, not times.
 *
 * @param client the caller, as it is named in a report
 * @param request a {@link io.pekkoraft.Command} or a {@link Query}
 * @param called the position of the call
 * @param returned the position of the return; {@link #NEVER} if the outcome is unknown
 * @param result empty if the outcome is unknown
 */
public record Operation(
    Object client, Object request, long called, long returned, Optional<Object> result) {
  /**
   * The value of {@code returned} for an operation that may take effect at any time after its call,
   * or not at all.
   */
  public static final long NEVER = Long.MAX_VALUE;

  /** Whether the request is a query, which can't have changed the state. */
  public boolean isRead() {
    return request instanceof Query;
  }

  /** Whether the request has no result, so that it may or may not have taken effect. */
  public boolean isUnknown() {
    return result.isEmpty();
  }

  /** Operations are compared by identity, because equal requests are different operations. */
  @Override
  public boolean equals(Object other) {
    return this == other;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(called);
  }

  @Override
  public String toString() {
    return isUnknown()
        ? "%s: %s -> ? (called at %d)".formatted(client, request, called)
        : "%s: %s -> %s (called at %d, returned at %d)"
            .formatted(client, request, result.get(), called, returned);
  }
}
