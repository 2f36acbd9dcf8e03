package io.pekkoraft.internal.core.common.pekko;

import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;

/** The reason of the shutdown after an extension has failed. Pekko's own reason has exit code 0. */
public enum RefusedStart implements CoordinatedShutdown.Reason {
  START_REFUSED;

  /** Runs a step of a library extension, whose exception ends the actor system. */
  public static <T> T guard(ClassicActorSystemProvider system, Supplier<T> step) {
    try {
      return step.get();
    } catch (RuntimeException e) {
      if (system.classicSystem().settings().CoordinatedShutdownRunByActorSystemTerminate()) {
        CoordinatedShutdown.get(system).runAll(START_REFUSED);
      }
      throw e;
    }
  }
}
