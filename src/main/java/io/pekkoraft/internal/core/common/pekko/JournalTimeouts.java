package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.persistence.Persistence;

/**
 * Prevents Pekko's {@code ManualTime} from causing timeouts in a journal plugin during a test.
 *
 * <p>The journal works in real time, but Pekko measures the journal's timeouts with the scheduler,
 * which {@code ManualTime} controls. If a test spawned a peer and then advanced the time by a
 * minute, the peer's recovery would time out although it had only just started.
 */
public final class JournalTimeouts {
  private JournalTimeouts() {}

  /**
   * Starts a journal plugin with its timeouts disabled. If the plugin is already running, it keeps
   * its settings.
   */
  public static void startWithout(ClassicActorSystemProvider system, String pluginId) {
    var noTimeouts = "recovery-event-timeout = 36500 days, circuit-breaker.call-timeout = 0s";
    Persistence.get(system)
        .journalFor(pluginId, ConfigFactory.parseString(noTimeouts).atPath(pluginId));
  }
}
