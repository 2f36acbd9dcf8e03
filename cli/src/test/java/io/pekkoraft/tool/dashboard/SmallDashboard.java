package io.pekkoraft.tool.dashboard;

import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Creates a dashboard route with low limits for tests. The dashboard accepts two open browser pages
 * at a time, and disconnects a page that has stopped reading after 2 s.
 */
public final class SmallDashboard {
  private static final DashboardSettings SETTINGS =
      new DashboardSettings(
          Duration.ofMillis(50), Duration.ofMillis(100), 6, 40, 2, 64, Duration.ofSeconds(2), 400);

  private SmallDashboard() {}

  public static Route of(
      ActorSystem<?> system, RaftGroup group, Function<Object, Optional<String>> label) {

    var setup = new Dashboard.Setup(group, true, PeerSettings.create(system), SETTINGS);
    return Dashboard.of(system, setup, label);
  }
}
