package io.pekkoraft.internal.node;

import io.pekkoraft.internal.cluster.node.RejoinGuard;
import io.pekkoraft.internal.core.common.pekko.RefusedStart;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.NullMarked;

/**
 * Runs {@link RejoinGuard} on a node with the library's cluster configuration, after {@link
 * SettingsExtension} and before all other extensions.
 */
@NullMarked
public final class RejoinExtension extends AbstractExtensionId<Extension> {
  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    // Both extensions add themselves at the front of Pekko's list, so the order of the jars decides
    // which of them Pekko loads first.
    system.registerExtension(SettingsExtension.ID);
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Extension start(ExtendedActorSystem system) {
    if (IncludedConfigs.hasCluster(system.settings().config())) {
      RejoinGuard.run(system);
    }
    return new Extension() {};
  }
}
