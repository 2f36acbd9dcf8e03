package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValueFactory;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The initial configuration of simulated nodes. The mutant tests load this class once, but the
 * other classes of the simulator again for each mutant. Classes of different class loaders have no
 * package access to each other, so this class is public.
 */
public final class NodeConfig {
  public static final Config WHOLE =
      complete(
          withoutUnusedSerializers(
              ConfigFactory.parseResources("simulation.conf")
                  .withFallback(serialization(ConfigFactory.defaultApplication()))
                  .withFallback(ConfigFactory.defaultReference())
                  .resolve()));

  private NodeConfig() {}

  /** The settings of the application that simulated nodes use: those for serialization. */
  static Config serialization(Config application) {
    return Stream.of(
            "pekko.actor.serializers",
            "pekko.actor.serialization-bindings",
            "pekko.actor.serialization-identifiers",
            "pekko.serialization")
        .map(application::withOnlyPath)
        .reduce(ConfigFactory.empty(), Config::withFallback);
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

  /** Marks the configuration as complete, so that no boot merges it with defaults. */
  private static Config complete(Config config) {
    return config.root().withFallback(ConfigValueFactory.fromAnyRef(true)).toConfig();
  }
}
