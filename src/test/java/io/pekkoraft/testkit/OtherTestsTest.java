package io.pekkoraft.testkit;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.SumMachine;
import java.lang.reflect.Modifier;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests that a simulation leaves the JVM as the other tests of an application expect it. */
class OtherTestsTest {
  private static void simulate() {
    Simulation.of(SumMachine::new).peers(1).seed(1).run(Cluster::awaitLeader);
  }

  @Test
  @DisplayName("after a simulation, the thread's random numbers do not depend on the seed")
  void randomNumbers() {
    simulate();
    var first = ThreadLocalRandom.current().nextLong();
    simulate();

    assertThat(ThreadLocalRandom.current().nextLong()).isNotEqualTo(first);
  }

  @Test
  @DisplayName("after a simulation, the default executor of futures behaves like the common pool")
  void defaultExecutor() throws Exception {
    simulate();
    var executor = (ExecutorService) new CompletableFuture<>().defaultExecutor();

    var ofTask = new CompletableFuture<ForkJoinPool>();
    var _ = executor.submit(() -> ofTask.complete(ForkJoinTask.getPool()));
    assertThat(await(ofTask)).isSameAs(ForkJoinPool.commonPool());
    var ofFuture = new CompletableFuture<ForkJoinPool>();
    var _ = CompletableFuture.runAsync(() -> ofFuture.complete(ForkJoinTask.getPool()));
    assertThat(await(ofFuture)).isSameAs(ForkJoinPool.commonPool());

    // A dependency injector closes such an executor when a test's context ends.
    executor.shutdown();
    executor.shutdownNow();
    executor.close();
    var late = new CompletableFuture<String>().completeOnTimeout("late", 1, TimeUnit.MILLISECONDS);
    assertThat(await(late)).isEqualTo("late");
  }

  @Test
  @DisplayName("the default executor of futures has no method that bypasses the common pool")
  void everyMethod() throws Exception {
    simulate();
    var executor = (ForkJoinPool) new CompletableFuture<>().defaultExecutor();

    assertThat(executor.getClass().getMethods())
        .filteredOn(it -> !Modifier.isStatic(it.getModifiers()) && !it.isBridge())
        .noneMatch(it -> it.getDeclaringClass() == ForkJoinPool.class);
    assertThat(executor.getParallelism()).isEqualTo(ForkJoinPool.commonPool().getParallelism());
    var ofTask = new CompletableFuture<ForkJoinPool>();
    var _ =
        executor.schedule(() -> ofTask.complete(ForkJoinTask.getPool()), 1, TimeUnit.MILLISECONDS);
    assertThat(await(ofTask)).isSameAs(ForkJoinPool.commonPool());
  }
}
