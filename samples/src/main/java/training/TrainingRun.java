package training;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * The common part of the samples' training runs. Java records which classes and methods such a run
 * uses, and creates an AOT cache from them when the run exits.
 */
@NullMarked
public final class TrainingRun {
  private static final int LIMIT_MINUTES = 5;

  private TrainingRun() {}

  /**
   * Runs a workload and exits, with status 1 if the workload has failed or timed out.
   *
   * @param resource the name of the sample's configuration. The workload receives it with the
   *     overrides of {@code training.conf}
   */
  public static void run(String resource, Consumer<Config> workload) {
    var log = LoggerFactory.getLogger(TrainingRun.class);
    // ConfigFactory.load would let a system property select a real directory or seed node.
    Config config =
        ConfigFactory.parseMap(Map.of("pekko-raft.http.admin-token", UUID.randomUUID().toString()))
            .withFallback(ConfigFactory.parseResourcesAnySyntax("training"))
            .withFallback(ConfigFactory.parseResourcesAnySyntax(resource))
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    try {
      CompletableFuture.runAsync(() -> workload.accept(config), Thread.ofPlatform()::start)
          .orTimeout(LIMIT_MINUTES, TimeUnit.MINUTES)
          .join();
    } catch (RuntimeException e) {
      log.error("The training run has failed.", e);
      System.exit(1);
    }
    System.exit(0);
  }

  /** Repeats a request until it succeeds, which it does once the node has started. */
  public static <T> T await(ActorSystem<?> system, Callable<CompletionStage<T>> request) {
    return Patterns.retry(request, 300, Duration.ofMillis(200), system)
        .toCompletableFuture()
        .join();
  }
}
