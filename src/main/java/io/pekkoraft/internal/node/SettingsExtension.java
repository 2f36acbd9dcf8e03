package io.pekkoraft.internal.node;

import io.pekkoraft.internal.core.common.files.IgnoredIncludes;
import io.pekkoraft.internal.core.common.pekko.RefusedStart;
import io.pekkoraft.internal.core.common.settings.UnknownSettingsCheck;
import io.pekkoraft.internal.core.common.util.OptionalModule;
import io.pekkoraft.internal.core.common.util.SupportedStack;
import io.pekkoraft.internal.core.transport.tcp.OpenPorts;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.ExtensionIdProvider;

/**
 * Validates the configuration when an actor system starts. The start fails if the configuration has
 * unknown settings of this library, if {@link IgnoredIncludes} finds that Typesafe Config has
 * silently ignored an {@code include} of one of this library's files, if an include needs a missing
 * {@link OptionalModule}, or if {@link SupportedStack} rejects the Pekko or Scala version.
 *
 * <p>{@code reference.conf} lists this extension before all others, so that the checks run before
 * another extension creates a file.
 */
public final class SettingsExtension extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  static final SettingsExtension ID = new SettingsExtension();

  @Override
  public ExtensionId<Extension> lookup() {
    return ID;
  }

  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    return RefusedStart.guard(system, () -> start(system));
  }

  private static Extension start(ExtendedActorSystem system) {
    SupportedStack.require();
    var config = system.settings().config();
    IgnoredIncludes.refuse(config, system.dynamicAccess().classLoader());
    OptionalModule.requireIncluded(config);
    UnknownSettingsCheck.refuse(config);
    LocalJournalCheck.run(config);
    OpenPorts.refuse(system);
    return new Extension() {};
  }
}
