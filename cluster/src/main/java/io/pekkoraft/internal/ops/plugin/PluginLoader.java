package io.pekkoraft.internal.ops.plugin;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import org.apache.pekko.actor.typed.ActorSystem;

/** Creates the {@link NodePlugin} that the configuration names. */
final class PluginLoader {
  static final ExtensionKey<NodePlugin> ID = new ExtensionKey<>(PluginLoader::load);

  private PluginLoader() {}

  private static NodePlugin load(ActorSystem<?> system) {
    Config config = system.settings().config();
    if (!config.hasPath(NodePlugin.SETTING)) {
      return new NodePlugin() {};
    }
    String name = config.getString(NodePlugin.SETTING);
    try {
      return Class.forName(name, true, system.dynamicAccess().classLoader())
          .asSubclass(NodePlugin.class)
          .getConstructor(ActorSystem.class)
          .newInstance(system);
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw new IllegalArgumentException(
          NodePlugin.SETTING + " = " + name + " can't be used. Do not override this setting.", e);
    }
  }
}
