package io.pekkoraft.internal.core.raft.rules;

/**
 * Thrown when a guarantee of Raft is violated, for example by two leaders in one term. The peer
 * must not continue, because that could spread a wrong state. Unlike after a violated {@link
 * io.pekkoraft.internal.core.common.util.Invariant}, it is not restarted: the stored state may be
 * wrong.
 */
public final class SafetyViolation extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public SafetyViolation(String message) {
    super(message);
  }
}
