package io.pekkoraft.internal.core.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.internal.core.transport.ConnectionLogFilter.RateLimiter;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.event.Logging;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ConnectionLogFilterTest {
  private static final String STREAM_LOG_SOURCE =
      "org.apache.pekko.stream.Log(pekko://shop/system/Materializers/1)";

  @Test
  @DisplayName("if a connection fails every second, there is one warning a minute")
  void warnsOnceAMinute() {
    var now = new AtomicLong(Long.MAX_VALUE - 5); // Overflows, as System.nanoTime may.
    var rateLimiter = new RateLimiter(now::get);
    var minutes = 10;
    var warnings = 0;
    for (var second = 0; second < minutes * 60; second++) {
      warnings += rateLimiter.allowsWarning() ? 1 : 0;
      now.addAndGet(Duration.ofSeconds(1).toNanos());
    }
    assertThat(warnings).isEqualTo(minutes);
  }

  @Test
  @DisplayName(
      "pekko-raft-node.conf installs the filter, which suppresses only connection warnings")
  void filtersOnlyConnectionWarnings() {
    var config =
        ConfigFactory.parseString(
                "pekko.remote.artery.canonical { hostname = 127.0.0.1, port = "
                    + FreePorts.next()
                    + " }")
            .withFallback(ConfigFactory.parseResources("pekko-raft-node.conf"))
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    var kit = ActorTestKit.create(config);
    try {
      var system = (ExtendedActorSystem) kit.system().classicSystem();
      var filter = system.logFilter();
      assertThat(filter).isInstanceOf(ConnectionLogFilter.class);
      var warnings = kit.createTestProbe(Logging.Warning.class);
      system.eventStream().subscribe(Adapter.toClassic(warnings.getRef()), Logging.Warning.class);
      // The filter lets all connection warnings pass for 200 ms, and then none for a minute.
      failToConnect(system);
      assertThat(warnings.receiveMessage().message()).asString().contains("refused");
      warnings.awaitAssert(() -> {
        assertThat(filter.isWarningEnabled(Materializer.class, STREAM_LOG_SOURCE)).isFalse();
        return null;
      });
      failToConnect(system);
      Logging.getLogger(system, this).warning("another warning");
      assertThat(warnings.receiveMessage().message()).isEqualTo("another warning");
      assertThat(filter.isErrorEnabled(Materializer.class, STREAM_LOG_SOURCE)).isTrue();
    } finally {
      kit.shutdownTestKit();
    }
  }

  /** Logs a warning as Artery does when one of its connection streams fails. */
  private static void failToConnect(ActorSystem system) {
    var warning =
        Attributes.logLevels(Logging.DebugLevel(), Logging.DebugLevel(), Logging.WarningLevel());
    Source.failed(new IOException("refused"))
        .log("connection")
        .withAttributes(warning)
        .run(system)
        .handle((done, failure) -> failure)
        .toCompletableFuture()
        .join();
  }
}
