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
 * Determines and validates the namespace of each configuration section that defines one of this
 * library's persistence plugins. A namespace keeps the persistence ids and tags of one tenant apart
 * from those of other tenants in the same event store.
 *
 * <p>An application creates a further plugin by copying a built-in section. Each copy must state
 * its namespace explicitly, or, for a read journal, name its journal in {@code write-plugin}. For
 * example, if the journal section of tenant B were a copy of the section of tenant A and inherited
 * its namespace, the two tenants would silently share their data. This class rejects such a
 * configuration. It is thread-safe.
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

  /**
   * A setting that determines the namespace of a section, together with the place in the
   * configuration where it is written. A section that inherits this setting from another section
   * has the same value, from the same line.
   */
  private record Statement(String pluginClass, String value, ConfigOrigin origin) {}

  private final Config config;
  private final Map<Statement, String> statedBy = new ConcurrentHashMap<>();

  /**
   * Checks the sections in {@code config} that define this library's plugins for this actor system.
   *
   * @throws IllegalArgumentException if {@link #namespaceOf} or {@link SkipList} rejects a section
   *     of {@code config}
   */
  PluginSections(Config config) {
    this.config = config;
    checkAll(config.root(), "");
  }

  private void checkAll(ConfigObject parent, String prefix) {
    for (var key : new TreeSet<>(parent.keySet())) {
      // Skip a block that has its own "pekko-raft" section. Such a block is the nested
      // configuration of some actor system, and is checked when that system starts.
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
   * Returns true if an identical section exists at a suffix of {@code path}, such as {@code
   * journal} for the path {@code shop.journal}. This happens after {@code
   * getConfig("shop").withFallback(all)}, which leaves each section of {@code shop} in the
   * configuration both with and without that prefix. The section with the longer path is then
   * skipped at startup, but it is still checked if a plugin is started under that path.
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

  /**
   * Returns the plugin id of the journal whose event adapters the read journal with the given
   * section applies. This is the setting {@code write-plugin}, or the default journal if the
   * setting is absent.
   */
  public static String writePluginOf(Config section) {
    return section.hasPath(WRITE_PLUGIN) ? section.getString(WRITE_PLUGIN) : JOURNAL;
  }

  /**
   * Returns the namespace of the plugin that is defined by {@code section} at {@code path}.
   *
   * @param section the configuration of the plugin. It does not have to be part of the actor
   *     system's configuration, because Pekko also accepts a plugin configuration at run time
   * @throws IllegalArgumentException if the section does not have exactly one valid namespace, for
   *     example because a built-in section sets a namespace, or because the namespace of a copy
   *     differs from that of its {@code write-plugin}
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
            + " is a copy of a plugin's section, but does not specify which namespace it uses. Set "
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
              + "\" is not a replicated journal in the actor system's configuration. Correct it, or"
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
