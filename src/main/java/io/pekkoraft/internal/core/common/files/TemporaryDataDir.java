package io.pekkoraft.internal.core.common.files;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Pekko extension that creates a temporary data directory (the directory in which a node stores
 * its data), and deletes it when the actor system terminates. {@link DataDirectory} uses it in
 * place of the configured directory, typically in tests.
 *
 * @param settings the {@code pekko-raft} configuration section, with {@code data-dir} set to the
 *     temporary directory
 */
record TemporaryDataDir(Config settings) implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(TemporaryDataDir.class);

  static final AbstractExtensionId<TemporaryDataDir> ID =
      new AbstractExtensionId<>() {
        @Override
        public TemporaryDataDir createExtension(ExtendedActorSystem system) {
          return create(system);
        }
      };

  private static TemporaryDataDir create(ExtendedActorSystem system) {
    Path directory;
    try {
      directory = Files.createTempDirectory("pekko-raft-test");
    } catch (IOException e) {
      throw new UncheckedIOException(
          "A temporary data directory can't be created. Set java.io.tmpdir to a writable"
              + " directory.",
          e);
    }
    LOG.info(
        "{}, so all data in [{}] is deleted when the actor system terminates.",
        system.settings().config().getBoolean(DataDirectory.TEMPORARY)
            ? DataDirectory.TEMPORARY + " is on"
            : "Raft peers use a journal in memory",
        directory);
    // Pekko runs termination callbacks in reverse order of registration, so the components that use
    // the directory close their files before this callback deletes it.
    system.registerOnTermination(() -> delete(directory));
    return new TemporaryDataDir(
        system
            .settings()
            .config()
            .getConfig("pekko-raft")
            .withValue("data-dir", ConfigValueFactory.fromAnyRef(directory.toString()))
            .withValue("snapshots.dir", ConfigValueFactory.fromAnyRef("")));
  }

  private static void delete(Path directory) {
    try {
      DataDirectory.deleteTree(directory);
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("The temporary data directory [{}] can't be deleted.", directory, e);
    }
  }
}
