package io.pekkoraft.internal.core.group;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.LoggerFactory;

/**
 * Checks, before a peer starts, that the Pekko Persistence journal in which the peer stores its
 * term, vote and log is configured safely for Raft.
 *
 * <p>Two of Pekko's defaults are unsuitable. The replay filter must fail when it finds events from
 * two writers, because a peer that silently skips events could forget a vote. In addition, the
 * circuit breaker should not reject writes for long, because the peers cannot store anything while
 * the breaker is open. The first problem causes an exception, and the second a warning.
 */
final class JournalConfigCheck implements Extension {
  private static final ExtensionKey<JournalConfigCheck> ID =
      new ExtensionKey<>(system -> new JournalConfigCheck(system.settings().config()));

  /** The longest acceptable time for which an open circuit breaker may reject all writes. */
  private static final Duration MAX_RESET_TIMEOUT = Duration.ofSeconds(1);

  /**
   * The value of {@code circuit-breaker.max-failures} at or above which a circuit breaker never
   * opens in practice.
   */
  private static final int EFFECTIVELY_UNLIMITED_FAILURES = 1_000_000;

  private final Config config;
  private final Set<String> checkedPluginIds = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean hasWarnedOfDisk = new AtomicBoolean();

  private JournalConfigCheck(Config config) {
    this.config = config;
  }

  /**
   * Checks the configuration of the journal plugin that {@code settings} selects, unless it is the
   * journal of Pekko's Persistence TestKit. Logs a warning, once for each plugin, if the plugin's
   * circuit breaker is unsuitable.
   *
   * @throws IllegalArgumentException if the plugin's {@code replay-filter.mode} is not {@code
   *     fail}, or if the plugin is this library's replicated journal for persistent actors. That
   *     plugin stores its events through Raft peers, so the peers cannot store their logs in it
   */
  static void requireSafeConfig(ActorSystem<?> system, PeerSettings settings) {
    var check = ID.apply(system);
    check.requireSafeConfig(settings.wal().journalPluginId());
    if (settings.wal().isAuto()) {
      check.warnIfDefaultJournalIsInMemory();
    }
  }

  /**
   * Warns once that the peers write to disk although the application's default journal is an
   * in-memory journal. The author of a test may expect the peers to stay in memory too.
   *
   * <p>The peers do not switch to Pekko's in-memory journal {@code inmem} automatically, because
   * they could then lose their logs in production. A production application may well have {@code
   * inmem} as its default journal, if it keeps only snapshots or durable states.
   */
  private void warnIfDefaultJournalIsInMemory() {
    var journal = config.getString("pekko.persistence.journal.plugin");
    if (TestPlugins.JOURNALS_IN_MEMORY.contains(journal)
        && hasWarnedOfDisk.compareAndSet(false, true)) {
      LoggerFactory.getLogger(JournalConfigCheck.class)
          .warn(
              "The default journal, {}, is in memory, but Raft peers write to the disk. If that is"
                  + " intended, set pekko-raft.wal.journal-plugin-id = \"{}\" to remove this"
                  + " warning. Only in a test, set it to \"{}\" instead, with"
                  + " pekko-raft.temporary-data-dir = on.",
              journal,
              PeerSettings.Wal.EMBEDDED,
              journal);
    }
  }

  private void requireSafeConfig(String pluginId) {
    // Skip a plugin that has already been checked. Also skip the test kit's journal, because it has
    // no outages and no other process can write to it.
    if (checkedPluginIds.contains(pluginId) || pluginId.equals(DataDirectory.TEST_KIT_JOURNAL)) {
      return;
    }
    if (config.hasPath(pluginId + ".class")
        && config
            .getString(pluginId + ".class")
            .startsWith("io.pekkoraft.internal.store.plugin.")) {
      throw new IllegalArgumentException(
          "pekko-raft.wal.journal-plugin-id names the replicated journal, but Raft peers can't"
              + " store their logs there, because that journal itself runs on Raft peers. Remove"
              + " the setting, or name another plugin.");
    }
    var defaults = config.getConfig("pekko.persistence.journal-plugin-fallback");
    var plugin =
        config.hasPath(pluginId) ? config.getConfig(pluginId).withFallback(defaults) : defaults;
    requireFailingReplayFilter(pluginId, plugin);
    if (checkedPluginIds.add(pluginId)) {
      warnIfCircuitBreakerIsUnsuitable(pluginId, plugin);
    }
  }

  /**
   * Throws an exception unless the plugin's replay filter is in {@code fail} mode. When two writers
   * have written with the same persistence id, Pekko's default mode drops events of the older
   * writer and only logs a warning. The dropped events may include a vote, so the peer could vote
   * twice in one term.
   */
  private static void requireFailingReplayFilter(String pluginId, Config plugin) {
    var mode = plugin.getString("replay-filter.mode");
    if (!mode.equals("fail")) {
      throw new IllegalArgumentException(
          pluginId
              + ".replay-filter.mode = "
              + mode
              + ": in this mode, a peer could recover from the events of two writers. Set the mode"
              + " to fail.");
    }
  }

  private static void warnIfCircuitBreakerIsUnsuitable(String pluginId, Config plugin) {
    var maxFailures = plugin.getInt("circuit-breaker.max-failures");
    var resetTimeout = plugin.getDuration("circuit-breaker.reset-timeout");
    if (maxFailures < EFFECTIVELY_UNLIMITED_FAILURES
        && resetTimeout.compareTo(MAX_RESET_TIMEOUT) > 0) {
      LoggerFactory.getLogger(JournalConfigCheck.class)
          .warn(
              "After {} consecutive failures, Pekko refuses all writes to the journal {} for {},"
                  + " even if the journal recovers earlier. The peers on this node store nothing"
                  + " during this time. Set {}.circuit-breaker.max-failures = 2147483647.",
              maxFailures,
              pluginId,
              SettingsReader.text(resetTimeout),
              pluginId);
    }
  }
}
