package io.pekkoraft.health;

import java.util.Objects;

/**
 * A reason why a node is not ready.
 *
 * @param description a complete sentence that names the affected object, such as a peer or an
 *     entity type
 * @param isElsewhere whether only other nodes or an operator can solve the problem, so that
 *     restarting this node would not help
 */
public record ReadinessProblem(String description, boolean isElsewhere) {
  public ReadinessProblem {
    Objects.requireNonNull(description, "description must not be null");
  }

  public static ReadinessProblem here(String description) {
    return new ReadinessProblem(description, false);
  }

  public static ReadinessProblem elsewhere(String description) {
    return new ReadinessProblem(description, true);
  }
}
