package io.pekkoraft.internal.store.plugin;

import com.typesafe.config.Config;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The events or durable states that the queries of a plugin skip if they can't be deserialized.
 *
 * @param setting the full path of the list in the configuration
 * @param names see {@link #nameOf}
 */
public record SkipList(String setting, Set<String> names) {
  private static final String KEY = "skip-unreadable";
  private static final Pattern NAME = Pattern.compile("(?s).+#[1-9][0-9]*");

  /**
   * @throws IllegalArgumentException if a name is malformed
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

  /** The id has its namespace, so a copied section skips nothing of another tenant. */
  public static String nameOf(String qualifiedId, long number) {
    return qualifiedId + "#" + number;
  }
}
