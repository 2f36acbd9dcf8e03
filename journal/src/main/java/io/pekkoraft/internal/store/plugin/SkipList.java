package io.pekkoraft.internal.store.plugin;

import com.typesafe.config.Config;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The parsed setting {@code skip-unreadable} of a plugin. It lists the events or durable states
 * that the plugin's queries skip, instead of failing, if they cannot be deserialized.
 *
 * @param setting the full configuration path of the setting, for use in messages
 * @param names the listed entries, such as {@code Cart|1#10}. See {@link #nameOf}
 */
public record SkipList(String setting, Set<String> names) {
  private static final String KEY = "skip-unreadable";
  private static final Pattern NAME = Pattern.compile("(?s).+#[1-9][0-9]*");

  /**
   * Reads the setting from the plugin section at {@code path}. The list is empty if the setting is
   * absent.
   *
   * @throws IllegalArgumentException if a name in the list is malformed
   */
  static SkipList of(String path, Config section) {
    var setting = path + "." + KEY;
    Set<String> names = section.hasPath(KEY) ? Set.copyOf(section.getStringList(KEY)) : Set.of();
    for (var name : names) {
      if (!NAME.matcher(name).matches()) {
        throw new IllegalArgumentException(
            setting
                + " has \""
                + name
                + "\". Write the persistence id, '#' and the sequence number or revision in quotes,"
                + " such as \"Cart|1#10\".");
      }
    }
    return new SkipList(setting, names);
  }

  /**
   * Returns the name by which the setting refers to an event or a revision: the persistence id,
   * {@code #}, and the sequence number or revision. The id includes its namespace, the prefix that
   * separates the data of different tenants. A list that is copied into another tenant's
   * configuration therefore matches none of that tenant's events or states.
   */
  public static String nameOf(String qualifiedId, long number) {
    return qualifiedId + "#" + number;
  }
}
