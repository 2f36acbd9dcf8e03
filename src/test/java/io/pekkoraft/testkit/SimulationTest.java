package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.testkit.CountingStateMachine.Count;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulated")
@FullTier
class SimulationTest {
  static Simulation.Run scenario(long seed) {
    return Simulation.of(CountingStateMachine::new)
        .peers(5)
        .seed(seed)
        .run(cluster -> Chaos.run(cluster, Duration.ofSeconds(10), n -> new Mark("c" + n)));
  }

  /**
   * Prints the hash of one run. {@link #deterministicOverProcesses} runs this in a separate
   * process.
   */
  public static void main(String[] args) {
    System.out.println("hash " + scenario(7).hash());
  }

  @Test
  @DisplayName("one seed always gives the same run, and another seed a different one")
  void deterministic() {
    var first = scenario(7);
    assertThat(scenario(7)).isEqualTo(first);
    assertThat(scenario(8).hash()).isNotEqualTo(first.hash());
  }

  @Test
  @DisplayName("one seed gives the same run in another process")
  void deterministicOverProcesses() throws Exception {
    assertThat(outputOfProcess("in-memory.conf")).contains("hash " + scenario(7).hash());
  }

  /** Runs {@link #main} in a process whose application has the given configuration. */
  static String outputOfProcess(String resource) throws Exception {
    var process =
        ChildJvm.process(
                "-XX:TieredStopAtLevel=1",
                "-Dconfig.resource=" + resource,
                "-cp",
                System.getProperty("java.class.path"),
                SimulationTest.class.getName())
            .redirectErrorStream(true)
            .start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  @DisplayName(
      "a failure message has the seed, the option that replays the run, and the last events")
  void failureMessage() {
    assertThatThrownBy(() ->
            Simulation.of(CountingStateMachine::new)
                .seed(42)
                .run(cluster -> {
                  cluster.replicate(new Mark("x"), 3);
                  throw new AssertionError("on purpose");
                }))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Seed 42 failed: on purpose")
        .hasMessageContaining("s of virtual time")
        .hasMessageContaining("-Dsim.seed=42")
        .hasMessageContaining("AppendEntries");
  }

  @Test
  @DisplayName("a failure that does not recur in the second run is reported as nondeterminism")
  void notDeterministic() {
    var runs = new AtomicInteger();
    assertThatThrownBy(() ->
            Simulation.of(CountingStateMachine::new)
                .run(cluster -> {
                  if (runs.incrementAndGet() == 1) {
                    throw new AssertionError("once");
                  }
                }))
        .hasMessageContaining("not deterministic");
  }

  @Test
  @DisplayName("a failure that differs in the second run is reported as nondeterminism")
  void differentFailure() {
    var runs = new AtomicInteger();
    assertThatThrownBy(() ->
            Simulation.of(CountingStateMachine::new)
                .run(cluster -> {
                  throw new AssertionError("try " + runs.incrementAndGet());
                }))
        .hasMessageContaining("not deterministic")
        .hasMessageContaining("try 1");
  }

  @Test
  @DisplayName("a stack trace in the message of a failure is not taken for nondeterminism")
  void stackTraceInMessage() {
    assertThatThrownBy(() ->
            Simulation.of(CountingStateMachine::new)
                .run(cluster ->
                    assertThat(cluster.peers()).allSatisfy(peer -> assertThat(peer).isNull())))
        .hasMessageContaining("Replay it with")
        .hasMessageNotContaining("not deterministic");
  }

  @Test
  @DisplayName("a task from a thread outside the simulation fails the run")
  void otherThread() {
    assertThatThrownBy(() ->
            Simulation.of(CountingStateMachine::new)
                .run(cluster -> {
                  var leader = cluster.awaitLeader();
                  CompletableFuture.runAsync(
                          () -> cluster.propose(leader, new Mark("x")), task -> startAndJoin(task))
                      .exceptionally(expected -> null)
                      .join();
                  cluster.runFor(Duration.ofSeconds(1));
                }))
        .hasMessageContaining("A thread outside the simulation");
  }

  private static void startAndJoin(Runnable task) {
    var thread = new Thread(task, "foreign");
    thread.start();
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  @DisplayName("a read sees the writes that were acknowledged before it")
  void readSeesWrites() {
    Simulation.of(CountingStateMachine::new)
        .run(cluster -> {
          cluster.replicate(new Mark("x"), 3);
          var leader = cluster.awaitLeader();
          var read = cluster.read(leader, new Count());
          cluster.await("the read ends", () -> read.outcome() == Request.Outcome.DONE);
          assertThat(read.result()).isEqualTo(1);
        });
  }

  @Test
  @DisplayName("a read is not listed among the applied commands")
  void readIsNotApplied() {
    Simulation.of(CountingStateMachine::new)
        .run(cluster -> {
          cluster.replicate(new Mark("x"), 3);
          var leader = cluster.awaitLeader();
          var read = cluster.read(leader, new Count());
          cluster.await("the read ends", () -> read.outcome() == Request.Outcome.DONE);
          assertThat(cluster.applied(leader)).containsExactly(new Mark("x"));
        });
  }

  @Test
  @DisplayName("each oracle reports a violation of its rule")
  void oraclesReportViolations() {
    OracleTrials.all().forEach((rule, trial) -> assertThat(trial.get()).as(rule).contains(rule));
  }

  @Test
  @DisplayName("no oracle reports a legal truncation of a log")
  void oraclesAcceptLegalTruncation() {
    assertThat(OracleTrials.legalTruncation().get()).isEmpty();
  }

  @Test
  @DisplayName("of the application's settings, a simulated node uses only those for serialization")
  void applicationSettings() {
    var application =
        ConfigFactory.parseString(
            """
            pekko.actor { provider = cluster, serialization-bindings { "java.lang.String" = mine } }
            """);
    assertThat(NodeConfig.serialization(application))
        .isEqualTo(application.withoutPath("pekko.actor.provider"));
    assertThat(NodeConfig.serialization(ConfigFactory.empty()).isEmpty()).isTrue();
  }
}
