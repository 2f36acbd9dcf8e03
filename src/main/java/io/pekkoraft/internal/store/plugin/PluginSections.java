package io.pekkoraft.internal.store.plugin;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigUtil;
import io.pekkoraft.internal.core.common.util.Namespace;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Finds the namespace of each section of the configuration that defines one of our plugins. A copy
 * must state its namespace itself: an implied or inherited one would mix the data of two tenants.
 * Thread-safe.
 */
public final class PluginSections {
  public static final String JOURNAL = "pekko-raft.persistence.journal";
  private static final Set<String> BUILT_IN =
      Set.of(
          JOURNAL,
          "pekko-raft.persistence.snapshot-store",
          "pekko-raft.persistence.query",
          "pekko-raft.persistence.state");
  private static final String PLUGINS = PluginSections.class.getPackageName() + ".";
  private static final String NAMESPACE = "namespace";
  private static final String WRITE_PLUGIN = "write-plugin";

  /** A copy of a section has the same values, from the same lines. */
  private record Statement(String pluginClass, String value, ConfigOrigin origin) {}

  private final Config config;
  private final Map<Statement, String> statedBy = new ConcurrentHashMap<>();

  /**
   * @throws IllegalArgumentException if {@link #namespaceOf} or {@link SkipList} refuses a section
   *     of {@code config}
   */
  PluginSections(Config config) {
    this.config = config;
    checkAll(config.root(), "");
  }

  private void checkAll(ConfigObject parent, String prefix) {
    for (var key : new TreeSet<>(parent.keySet())) {
      // A block with the library's own section is the configuration of some actor system, which is
      // checked where that starts.
      if (parent.get(key) instanceof ConfigObject child && !child.containsKey("pekko-raft")) {
        var path = prefix + ConfigUtil.joinPath(key);
        if (definesPlugin(child, "") && !isLifted(path, child)) {
          namespaceOf(path, child.toConfig());
          SkipList.of(path, child.toConfig());
        }
        checkAll(child, path + ".");
      }
    }
  }

  /**
   * After {@code getConfig("shop").withFallback(all)}, a section is there with and without that
   * prefix. A plugin that is started under the longer path is still checked then.
   */
  private boolean isLifted(String path, ConfigObject section) {
    var keys = ConfigUtil.splitPath(path);
    return IntStream.range(1, keys.size())
        .mapToObj(first -> ConfigUtil.joinPath(keys.subList(first, keys.size())))
        .anyMatch(lifted -> config.hasPath(lifted) && config.getValue(lifted).equals(section));
  }

  static boolean definesPlugin(ConfigObject section, String kind) {
    return section.containsKey("class")
        && String.valueOf(section.get("class").unwrapped()).startsWith(PLUGINS + kind);
  }

  /** The id of the journal whose event adapters a read journal applies. */
  public static String writePluginOf(Config section) {
    return section.hasPath(WRITE_PLUGIN) ? section.getString(WRITE_PLUGIN) : JOURNAL;
  }

  /**
   * @param section need not be in the actor system's configuration: Pekko also accepts one at run
   *     time
   * @throws IllegalArgumentException unless the section has exactly one valid namespace
   */
  Namespace namespaceOf(String path, Config section) {
    var isQuery = definesPlugin(section.root(), "query");
    var isBuiltIn = BUILT_IN.contains(path);
    Optional<Namespace> ofJournal =
        isQuery && section.hasPath(WRITE_PLUGIN)
            ? Optional.of(namespaceOfJournal(path, writePluginOf(section)))
            : Optional.empty();
    if (section.hasPath(NAMESPACE)) {
      if (isBuiltIn) {
        throw new IllegalArgumentException(
            path
                + " always has the default namespace. Set the namespace in a copy of this"
                + " section.");
      }
      requireOwn(path, section, NAMESPACE);
      var stated = Namespace.named(section.getString(NAMESPACE));
      if (!ofJournal.orElse(stated).equals(stated)) {
        throw new IllegalArgumentException(
            path + ".namespace differs from that of its write-plugin. Remove one of the two.");
      }
      return stated;
    } else if (ofJournal.isPresent()) {
      requireOwn(path, section, WRITE_PLUGIN);
      return ofJournal.get();
    } else if (isBuiltIn) {
      return Namespace.DEFAULT;
    }
    throw new IllegalArgumentException(
        path
            + " is a copy of a plugin's section, but does not say whose data it uses. Set "
            + path
            + (isQuery
                ? ".write-plugin to the id of its journal."
                : ".namespace to a name for separate data, or to \"\" to share the data of the"
                    + " original."));
  }

  private Namespace namespaceOfJournal(String query, String journal) {
    if (journal.isEmpty()
        || !config.hasPath(journal)
        || !definesPlugin(config.getObject(journal), "journal")) {
      throw new IllegalArgumentException(
          query
              + ".write-plugin = \""
              + journal
              + "\" is no replicated journal in the actor system's configuration. Correct it, or"
              + " set a namespace instead.");
    }
    return namespaceOf(journal, config.getConfig(journal));
  }

  private void requireOwn(String path, Config section, String key) {
    var statement =
        new Statement(
            section.getString("class"), section.getString(key), section.getValue(key).origin());
    var first = statedBy.computeIfAbsent(statement, absent -> path);
    if (!first.equals(path)) {
      throw new IllegalArgumentException(
          first
              + " and "
              + path
              + " take their "
              + key
              + " from the same place ("
              + statement.origin().description()
              + "), so they would share their data. Set it in each section, on a line of its own.");
    }
  }
}
