package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.pekko.RefusedStart;
import io.pekkoraft.internal.common.util.FormerSettings;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Fails the start of an actor system that has {@link FormerSettings}, and announces the replicated
 * journal to the health checks, which Pekko Management may serve before the journal starts.
 */
public final class SettingsExtension extends AbstractExtensionId<Extension> {
  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Extension start(ExtendedActorSystem system) {
    var config = system.settings().config();
    FormerSettings.refuse(config);
    if (config
        .getStringList("pekko.actor.typed.library-extensions")
        .contains(PluginExtension.class.getName())) {
      Node.reportStarting(Adapter.toTyped(system));
    }
    return new Extension() {};
  }
}
