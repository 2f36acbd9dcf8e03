package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.persistence.Persistence;

/**
 * Keeps Pekko's {@code ManualTime} from failing a journal. The journal works in real time, but
 * Pekko measures its timeouts with the scheduler. A test that spawns a peer and lets a minute pass
 * would thus end the peer's recovery, which has only just begun.
 */
public final class JournalTimeouts {
  private JournalTimeouts() {}

  /** Starts a journal plugin without timeouts. A plugin that runs already keeps its settings. */
  public static void startWithout(ClassicActorSystemProvider system, String pluginId) {
    var noTimeouts = "recovery-event-timeout = 36500 days, circuit-breaker.call-timeout = 0s";
    Persistence.get(system)
        .journalFor(pluginId, ConfigFactory.parseString(noTimeouts).atPath(pluginId));
  }
}
