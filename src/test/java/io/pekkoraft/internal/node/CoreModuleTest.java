package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.ModuleClassPath;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests an application that has only the core module and the Pekko modules that it needs. */
@FullTier
class CoreModuleTest {
  private static final String CLUSTER = "io.pekkoraft:pekko-raft-cluster_2.13. Add it";
  private static final String JOURNAL = "io.pekkoraft:pekko-raft-journal_2.13. Add it";
  private static final String FILTER = "org.apache.pekko.event.DefaultLoggingFilter";

  private record Case(String settings, String outcome) {}

  @Test
  @DisplayName("the core alone runs a group, checks the settings, and names a missing module")
  void coreAlone() throws Exception {
    var node =
        "include \"pekko-raft-node\", pekko.remote.artery.canonical.port = " + FreePorts.next();
    var cases =
        List.of(
            new Case("", "sum 3"),
            new Case(node, "sum 3"),
            new Case("include \"pekko-raft\"", JOURNAL),
            new Case("include classpath(\"pekko-raft-persistence\")", JOURNAL),
            new Case("include \"pekko-raft-cluster\"", CLUSTER),
            new Case("pekko-raft.http.port = 0", "pekko-raft.http.port need " + CLUSTER),
            new Case("pekko-raft.monitoring.metrics = micrometer", "pekko-raft-cluster_2.13"),
            new Case("pekko-raft.archive.location = backups", JOURNAL),
            new Case("pekko-raft.persistence.timeout = 1s", JOURNAL),
            new Case("pekko-raft.data-directory = a", "[pekko-raft.data-directory]"),
            new Case(
                node + ", pekko.library-extensions = [], pekko.logging-filter = " + FILTER,
                "Move your own extensions"));

    // The cases share a class loader, because loading Pekko takes most of the time.
    var outcomes =
        ModuleClassPath.CORE.run(Application.class, cases.stream().map(Case::settings).toList());

    assertThat(outcomes.split("\0"))
        .zipSatisfy(
            cases.toArray(Case[]::new),
            (outcome, it) -> assertThat(outcome).as(it.settings()).contains(it.outcome()));
  }

  public record Application(List<String> settings) implements Callable<String> {
    @Override
    public String call() {
      return settings.stream().map(Application::outcome).collect(Collectors.joining("\0"));
    }

    private static String outcome(String settings) {
      try {
        return run(settings);
      } catch (Exception e) {
        return e + " " + e.getCause();
      }
    }

    private static String run(String settings) throws Exception {
      var text = "include \"pekko-raft-test\"\ninclude \"long-timeouts\"\n" + settings;
      var config = ConfigFactory.load(ConfigFactory.parseString(text));
      var system = ActorSystem.create(Behaviors.empty(), "app", config);
      try {
        var group = RaftGroup.spawn(system, "sum", PeerId.setOf("p1"), SumMachine::new);
        return "sum " + await(group.propose(new SumMachine.Add(3)));
      } finally {
        system.terminate();
        await(system.getWhenTerminated());
      }
    }
  }
}
