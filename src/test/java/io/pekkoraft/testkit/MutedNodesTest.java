package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.pekkoraft.guide.Counter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests that a simulation writes the log lines of its nodes only if the run fails. Each test
 * isolates the leader, which then logs a warning because it has lost its quorum.
 */
@Tag("simulated")
class MutedNodesTest {
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Level level = root.getLevel();
  private final List<String> lines = new ArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
          if (Thread.currentThread() == thread) {
            lines.add(line.getFormattedMessage());
          }
        }
      };
  private Thread thread;

  @BeforeEach
  void capture() {
    assumeTrue(Long.getLong("sim.seed") == null);
    thread = Thread.currentThread();
    appender.start();
    root.addAppender(appender);
    root.setLevel(Level.WARN);
  }

  @AfterEach
  void release() {
    root.setLevel(level);
    root.detachAppender(appender);
  }

  private static void isolateLeader(Cluster cluster) {
    cluster.isolate(cluster.awaitLeader());
    cluster.runFor(Duration.ofSeconds(5));
  }

  @Test
  @DisplayName("a run that passes logs only the lines of the test itself")
  void passes() {
    Simulation.of(Counter::new)
        .run(cluster -> {
          isolateLeader(cluster);
          root.warn("of the test");
        });

    assertThat(lines).containsExactly("of the test");
  }

  @Test
  @DisplayName("a run that fails logs the lines of its nodes once")
  void fails() {
    assertThatThrownBy(() ->
            Simulation.of(Counter::new)
                .run(cluster -> {
                  isolateLeader(cluster);
                  throw new AssertionError("expected");
                }))
        .hasMessageContaining("Seed 1 failed: expected");

    assertThat(lines).filteredOn(line -> line.contains("steps down")).hasSize(1);
  }
}
