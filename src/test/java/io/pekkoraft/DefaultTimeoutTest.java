package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.pekkoraft.testkit.Watchdog;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

@FullTier
class DefaultTimeoutTest {
  private static final String REASON = "It hangs on purpose, and only DefaultTimeoutTest runs it.";

  @Disabled(REASON)
  static class InTest {
    @Test
    void test() throws InterruptedException {
      waitForever();
    }
  }

  @Disabled(REASON)
  static class InDynamicTest {
    @TestFactory
    Stream<DynamicTest> tests() {
      return Stream.of(dynamicTest("dynamic", DefaultTimeoutTest::waitForever));
    }
  }

  @Disabled(REASON)
  static class InSetUp {
    @BeforeAll
    static void setUp() throws InterruptedException {
      waitForever();
    }

    @Test
    void test() {}
  }

  private static void waitForever() throws InterruptedException {
    new CountDownLatch(1).await();
  }

  /** The inner launcher finds the extension as the build does, through the system properties. */
  @ParameterizedTest
  @ValueSource(classes = {InTest.class, InDynamicTest.class, InSetUp.class})
  @DisplayName("a test that hangs fails with its name and the place at which it hangs")
  void hangingTestFails(Class<?> testClass) {
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectClass(testClass))
            .configurationParameter("junit.jupiter.conditions.deactivate", "*DisabledCondition")
            .configurationParameter("tests.timeout-minutes", "0.02")
            .build();
    var results = new SummaryGeneratingListener();

    LauncherFactory.create(
            LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
        .execute(request, results);

    assertThat(results.getSummary().getFailures()).hasSize(1);
    assertThat(results.getSummary().getFailures().get(0).getException())
        .isInstanceOf(Watchdog.Hang.class)
        .hasMessageContaining(testClass.getName())
        .hasStackTraceContaining("waitForever");
  }
}
