package io.pekkoraft.internal.node;

import io.pekkoraft.internal.common.pekko.RefusedStart;
import io.pekkoraft.internal.common.util.SupportedStack;
import io.pekkoraft.internal.common.util.UnknownSettingsCheck;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Fails the start of an actor system that has unknown settings, or no {@link SupportedStack}. */
public final class SettingsExtension extends AbstractExtensionId<Extension> {
  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Extension start(ExtendedActorSystem system) {
    SupportedStack.require();
    UnknownSettingsCheck.refuse(system.settings().config());
    return new Extension() {};
  }
}
