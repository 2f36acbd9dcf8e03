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
 * Builds the configuration of the actor systems of simulated nodes. The configuration applies
 * {@code simulation.conf}, which replaces Pekko's dispatchers and scheduler and the peers' journal
 * with simulated versions.
 *
 * <p>Applications must not use this class. It is public only for the library's mutation tests,
 * which check that the simulator detects deliberate bugs (mutants). These tests load this class
 * once, but load most of the simulator with a new class loader for each mutant, and package-private
 * access does not work across class loaders.
 */
@InternalApi
public final class NodeConfig {
  /**
   * The resolved configuration of a simulated node, including all defaults and the serializers from
   * {@code application.conf}.
   */
  public static final Config COMPLETE = of(serialization(ConfigFactory.defaultApplication()));

  /**
   * While this value is true, simulated peers call every state machine on their own thread, as they
   * do with the library's own state machines.
   */
  public static final ScopedValue<Boolean> HANDLERS_IN_PLACE = ScopedValue.newInstance();

  private NodeConfig() {}

  /**
   * Returns the resolved configuration of a simulated node whose application has the given
   * settings.
   */
  public static Config of(Config application) {
    return ignoringFallbacks(
        withoutUnusedSerializers(
            ConfigFactory.parseResources("simulation.conf")
                .withFallback(application)
                .withFallback(ConfigFactory.defaultReference())
                .resolve()));
  }

  /**
   * Extracts from the application's configuration its serializers, the settings of the library's
   * query plugin, and the sections in which a serializer might have its settings: {@code
   * pekko.serialization} and the application's own sections. Simulated nodes ignore the
   * application's other Pekko and Pekko Raft settings.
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

  /**
   * Returns the application's top-level sections other than {@code pekko} and {@code pekko-raft}. A
   * section that cannot be resolved is omitted, because it may refer to a variable that is set only
   * on a real node.
   */
  private static Stream<Config> otherSections(Config application) {
    var resolved = application.resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    return resolved.root().withoutKey("pekko").withoutKey("pekko-raft").entrySet().stream()
        .map(section -> section.getValue().atKey(section.getKey()))
        .filter(Config::isResolved);
  }

  /**
   * Removes the serializers that the setting {@code sim-unused-serializers} lists, and their
   * bindings. This shortens the start of a node, because each actor system creates all configured
   * serializers when it starts.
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
   * Returns a configuration that ignores further fallbacks, so that a starting actor system does
   * not merge it with the defaults again. This works because Typesafe Config ignores every fallback
   * after a fallback that is not an object.
   */
  private static Config ignoringFallbacks(Config config) {
    return config.root().withFallback(ConfigValueFactory.fromAnyRef(true)).toConfig();
  }
}
