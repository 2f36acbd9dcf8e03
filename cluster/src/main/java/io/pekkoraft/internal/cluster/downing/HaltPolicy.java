package io.pekkoraft.internal.cluster.downing;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a node may halt its JVM. The JVM must belong to that node alone, so it must run
 * neither another node nor a test. Thread-safe.
 */
@NullMarked
final class HaltPolicy {
  /** Settings that exist if Pekko's typed or classic test kit is on the class path. */
  private static final List<String> TEST_KIT_SETTINGS =
      List.of("pekko.actor.testkit.typed.timefactor", "pekko.test.timefactor");

  private final AtomicInteger runningNodes = new AtomicInteger();

  /** Counts a node as running until {@code terminated} completes. */
  void addNode(CompletionStage<?> terminated) {
    runningNodes.incrementAndGet();
    terminated.whenComplete((_, _) -> runningNodes.decrementAndGet());
  }

  /** Returns true if the running node with this configuration may halt the JVM. */
  boolean mayHalt(Config config) {
    return runningNodes.get() == 1
        && config.getBoolean("pekko.jvm-exit-on-fatal-error")
        && !config.getBoolean(DataDirectory.TEMPORARY)
        && TEST_KIT_SETTINGS.stream().noneMatch(config::hasPath);
  }
}
