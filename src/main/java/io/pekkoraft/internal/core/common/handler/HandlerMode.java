package io.pekkoraft.internal.core.common.handler;

import java.util.function.Consumer;

/**
 * Determines where a peer calls its state machine.
 *
 * @param isInPlace true for the peer's own thread, false for its {@link HandlerActors}
 * @param completion runs the action that reports a finished job to the peer. The simulator delays
 *     that action by the virtual time that the job has taken
 */
public record HandlerMode(boolean isInPlace, Consumer<Runnable> completion) {
  public static final HandlerMode ACTORS = new HandlerMode(false, Runnable::run);
  public static final HandlerMode IN_PLACE = new HandlerMode(true, Runnable::run);
}
