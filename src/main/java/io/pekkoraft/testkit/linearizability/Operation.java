package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.Query;
import java.util.Optional;

/**
 * One command or query of a {@link History}, from its call to its return. The call and the return
 * are identified by their positions in the history's order of events, not by times.
 *
 * @param client the caller, whose string form appears in failure reports
 * @param request a {@link io.pekkoraft.Command} or a {@link Query}
 * @param called the position of the call
 * @param returned the position of the return, or {@link #NEVER} if the outcome is unknown
 * @param result the result that the client received, or empty if the outcome is unknown
 */
public record Operation(
    Object client, Object request, long called, long returned, Optional<Object> result) {
  /**
   * The value of {@code returned} for an operation whose outcome is unknown. Such an operation may
   * take effect at any time after its call, or not at all.
   */
  public static final long NEVER = Long.MAX_VALUE;

  /** Returns true if the request is a query, which cannot have changed the state. */
  public boolean isRead() {
    return request instanceof Query;
  }

  /**
   * Returns true if no result was recorded, so that the request may or may not have taken effect.
   */
  public boolean isUnknown() {
    return result.isEmpty();
  }

  /** Compares by identity, because two calls with equal requests are still different operations. */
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
