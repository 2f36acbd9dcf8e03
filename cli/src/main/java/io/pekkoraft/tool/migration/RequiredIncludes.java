package io.pekkoraft.tool.migration;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderClasspath;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import java.io.File;
import org.jspecify.annotations.Nullable;

/**
 * Parses the application's configuration file for a migration command, and treats each {@code
 * include} of a file or a class path resource as required. The configuration library normally
 * ignores an include that it cannot find. The command does not have the application's class path,
 * so it could otherwise silently miss an included file that holds the cluster's settings.
 *
 * @param standard the default includer to which this includer delegates, or null until the
 *     configuration library has supplied it
 */
public record RequiredIncludes(@Nullable ConfigIncluder standard)
    implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderClasspath {
  /**
   * Parses a configuration file, without resolving its substitutions.
   *
   * @throws IllegalArgumentException if the file, or a file that it includes, cannot be read
   */
  public static Config parse(File file) {
    try {
      return ConfigFactory.parseFile(
          file.getAbsoluteFile(),
          ConfigParseOptions.defaults()
              .setAllowMissing(false)
              .setIncluder(new RequiredIncludes(null)));
    } catch (ConfigException.IO e) {
      throw new IllegalArgumentException(
          "["
              + file
              + "] or one of its includes can't be read. This command does not have the"
              + " application's class path. If the configuration file includes a resource from"
              + " there, put a copy of the resource beside it, or remove the include. "
              + e.getMessage(),
          e);
    }
  }

  @Override
  public ConfigIncluder withFallback(ConfigIncluder fallback) {
    return standard == null ? new RequiredIncludes(fallback) : this;
  }

  @Override
  public ConfigObject include(ConfigIncludeContext context, String name) {
    return standard.include(required(context), name);
  }

  @Override
  public ConfigObject includeFile(ConfigIncludeContext context, File file) {
    return ((ConfigIncluderFile) standard).includeFile(required(context), file);
  }

  @Override
  public ConfigObject includeResources(ConfigIncludeContext context, String name) {
    return ((ConfigIncluderClasspath) standard).includeResources(required(context), name);
  }

  private static ConfigIncludeContext required(ConfigIncludeContext context) {
    return context.setParseOptions(context.parseOptions().setAllowMissing(false));
  }
}
