package io.pekkoraft.internal.cluster.downing;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HaltPolicyTest {
  private static final Config WITH_TEST_KITS = ConfigFactory.defaultReference();
  private static final String TYPED_KIT = "pekko.actor.testkit";
  private static final String CLASSIC_KIT = "pekko.test";
  private static final Config PRODUCTION =
      WITH_TEST_KITS.withoutPath(TYPED_KIT).withoutPath(CLASSIC_KIT);

  private final HaltPolicy policy = new HaltPolicy();

  private CompletableFuture<Boolean> startNode() {
    var terminated = new CompletableFuture<Boolean>();
    policy.addNode(terminated);
    return terminated;
  }

  @Test
  @DisplayName("a node may halt the JVM whenever it is the only running node")
  void runningNodes() {
    var first = startNode();
    assertThat(policy.mayHalt(PRODUCTION)).isTrue();

    var _ = startNode();
    assertThat(policy.mayHalt(PRODUCTION)).isFalse();

    first.complete(true);
    assertThat(policy.mayHalt(PRODUCTION)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "include classpath(\"pekko-raft-test.conf\")",
        "pekko.jvm-exit-on-fatal-error = off"
      })
  @DisplayName("the configuration for tests, and Pekko's setting, forbid the halt")
  void settings(String setting) {
    var _ = startNode();

    assertThat(policy.mayHalt(ConfigFactory.parseString(setting).withFallback(PRODUCTION)))
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {TYPED_KIT, CLASSIC_KIT})
  @DisplayName("either test kit forbids the halt, which also protects the JVM of these tests")
  void testKit(String otherKit) {
    var _ = startNode();

    assertThat(policy.mayHalt(WITH_TEST_KITS.withoutPath(otherKit))).isFalse();
  }
}
