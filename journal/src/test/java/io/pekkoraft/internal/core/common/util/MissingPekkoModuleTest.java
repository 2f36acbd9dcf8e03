package io.pekkoraft.internal.core.common.util;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.IsolatedClassPath;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.pekko.Version;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts the journal on class paths that lack modules of Pekko. */
@FullTier
class MissingPekkoModuleTest {
  @Test
  @DisplayName("a missing module of Pekko fails the start, and the error has its coordinates")
  void missingModule() {
    for (var program : List.of(OneJvm.class, ClusterNode.class)) {
      assertThatThrownBy(
              () -> IsolatedClassPath.run(program, jar -> !jar.contains("jackson"), List.of()))
          .hasMessageContaining("pekko-serialization-jackson_2.13:" + Version.current());
    }
  }

  @Test
  @DisplayName("in one JVM, the plugins need neither Pekko Cluster nor typed persistence")
  void fewestModules() throws Exception {
    var unused =
        "pekko-(cluster|distributed|remote|http|management|projection|persistence-(typed|testkit|jdbc)).*|(micrometer|pcollections).*";
    assertThat(IsolatedClassPath.run(OneJvm.class, jar -> !jar.matches(unused), List.of()))
        .isEqualTo("stored");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pekko-cluster", "pekko-cluster-typed"})
  @DisplayName("without Pekko's typed cluster, the error names it, and the include for one JVM")
  void missingCluster(String missing) {
    assertThatThrownBy(() ->
            IsolatedClassPath.run(ClusterNode.class, jar -> !jar.startsWith(missing), List.of()))
        .hasMessageContainingAll("pekko-cluster-typed_2.13", "pekko-raft-persistence");
  }

  public record OneJvm() implements Callable<String> {
    @Override
    public String call() throws Exception {
      return store("");
    }
  }

  public record ClusterNode() implements Callable<String> {
    @Override
    public String call() throws Exception {
      return store("include \"pekko-raft\"\n");
    }
  }

  @SuppressWarnings("unchecked")
  private static String store(String settings) throws Exception {
    var config =
        ConfigFactory.parseString(
            settings + "include \"pekko-raft-persistence\"\ninclude \"pekko-raft-test\"");
    var system = ActorSystem.create("app", ConfigFactory.load(config));
    try {
      DurableStateUpdateStore<String> states =
          DurableStateStoreRegistry.get(system)
              .getDurableStateStoreFor(
                  DurableStateUpdateStore.class, "pekko-raft.persistence.state");
      await(states.upsertObject("State|1", 1, "stored", ""));
      return await(states.getObject("State|1")).value().orElseThrow();
    } finally {
      system.terminate();
      await(system.getWhenTerminated());
    }
  }
}
