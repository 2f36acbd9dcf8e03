package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValueFactory;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.annotation.InternalApi;

/**
 * The configuration of the actor systems of simulated nodes.
 *
 * <p>This class is public for the mutant tests. They load it only once, but load the rest of the
 * simulator with a new class loader for each mutant, and package access does not work across class
 * loaders.
 */
@InternalApi
public final class NodeConfig {
  /** The resolved configuration, including all defaults. */
  public static final Config COMPLETE = of(serialization(ConfigFactory.defaultApplication()));

  private NodeConfig() {}

  /** The resolved configuration of a simulated node whose application has these settings. */
  public static Config of(Config application) {
    return ignoringFallbacks(
        withoutUnusedSerializers(
            ConfigFactory.parseResources("simulation.conf")
                .withFallback(application)
                .withFallback(ConfigFactory.defaultReference())
                .resolve()));
  }

  /**
   * Extracts the application's serializers, and the settings that they may read. Simulated nodes
   * ignore its other settings of Pekko and Pekko Raft.
   */
  static Config serialization(Config application) {
    var serializers =
        Stream.of(
                "pekko.actor.serializers",
                "pekko.actor.serialization-bindings",
                "pekko.actor.serialization-identifiers",
                "pekko.serialization",
                "pekko-raft.persistence.query")
            .map(application::withOnlyPath);
    return Stream.concat(serializers, otherSections(application))
        .reduce(ConfigFactory.empty(), Config::withFallback);
  }

  /** Leaves out sections that need a variable which only a real node has. */
  private static Stream<Config> otherSections(Config application) {
    var resolved = application.resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    return resolved.root().withoutKey("pekko").withoutKey("pekko-raft").entrySet().stream()
        .map(section -> section.getValue().atKey(section.getKey()))
        .filter(Config::isResolved);
  }

  /**
   * Removes the serializers that {@code sim-unused-serializers} names, and their bindings, because
   * each actor system creates all serializers when it boots.
   */
  private static Config withoutUnusedSerializers(Config config) {
    var unused = Set.copyOf(config.getStringList("sim-unused-serializers"));
    var reduced = config;
    for (var name : unused) {
      reduced = reduced.withoutPath(ConfigUtil.joinPath("pekko", "actor", "serializers", name));
    }
    var bindings = "pekko.actor.serialization-bindings";
    for (var binding : config.getObject(bindings).entrySet()) {
      if (unused.contains(binding.getValue().unwrapped())) {
        reduced = reduced.withoutPath(bindings + "." + ConfigUtil.quoteString(binding.getKey()));
      }
    }
    return reduced;
  }

  /**
   * Makes the configuration ignore further fallbacks, so that a booting actor system does not merge
   * it with the defaults again. Typesafe Config ignores every fallback after one that is not an
   * object.
   */
  private static Config ignoringFallbacks(Config config) {
    return config.root().withFallback(ConfigValueFactory.fromAnyRef(true)).toConfig();
  }
}
