package io.pekkoraft.internal.core.raft.rules;

/**
 * Thrown when a peer detects that a safety guarantee of Raft has been violated, for example because
 * there are two leaders in one term. The peer must stop, because it could otherwise spread an
 * incorrect state to other peers.
 *
 * <p>A peer that fails an {@link io.pekkoraft.internal.core.common.util.Invariant} check is
 * restarted. A peer that throws this exception is not restarted, because its stored state may be
 * incorrect.
 */
public final class SafetyViolation extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public SafetyViolation(String message) {
    super(message);
  }
}
