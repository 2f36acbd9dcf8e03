package io.pekkoraft.internal.core.common.util;

import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * An {@link ExtensionId} that creates its Pekko extension with a function. The extension exists
 * once in each actor system and is created at its first use.
 */
public final class ExtensionKey<T extends Extension> extends ExtensionId<T> {
  private final Function<ActorSystem<?>, T> creator;

  public ExtensionKey(Function<ActorSystem<?>, T> creator) {
    this.creator = creator;
  }

  @Override
  public T createExtension(ActorSystem<?> system) {
    // Pekko would remember a failure that the caller's interrupt causes, and rethrow it to all
    // later callers.
    var wasInterrupted = Thread.interrupted();
    try {
      return creator.apply(system);
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
