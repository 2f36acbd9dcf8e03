package io.pekkoraft.admin.health;

import java.util.Objects;

/**
 * A reason why a node is not ready.
 *
 * @param description a complete sentence that names the affected object, such as a peer or an
 *     entity type
 * @param isExternal whether only other nodes or an operator can solve the problem, so that
 *     restarting this node would not help
 */
public record ReadinessProblem(String description, boolean isExternal) {
  public ReadinessProblem {
    Objects.requireNonNull(description, "description must not be null");
  }

  /** A problem of this node itself. It fails the readiness check and the startup check. */
  public static ReadinessProblem local(String description) {
    return new ReadinessProblem(description, false);
  }

  /**
   * A problem that only other nodes or an operator can solve. It fails the readiness check, but not
   * the startup check.
   */
  public static ReadinessProblem external(String description) {
    return new ReadinessProblem(description, true);
  }
}
