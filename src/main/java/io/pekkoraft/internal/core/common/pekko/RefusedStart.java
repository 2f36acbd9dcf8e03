package io.pekkoraft.internal.core.common.pekko;

import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;

/**
 * The reason for a coordinated shutdown after an extension of this library has failed to start.
 * {@code reference.conf} assigns exit code 1 to this reason. With the reason that Pekko would use,
 * the shutdown would have exit code 0 despite the failure.
 */
public enum RefusedStart implements CoordinatedShutdown.Reason {
  START_REFUSED;

  /**
   * Runs a startup step of a library extension, and returns its result. If the step throws an
   * exception, this method starts the coordinated shutdown with {@link #START_REFUSED} (provided
   * that terminating the actor system would run that shutdown), and rethrows the exception, which
   * terminates the actor system.
   */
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
