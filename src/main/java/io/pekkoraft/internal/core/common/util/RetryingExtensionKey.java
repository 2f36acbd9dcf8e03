package io.pekkoraft.internal.core.common.util;

import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.Nullable;

/**
 * Like an {@link ExtensionKey}, for an extension whose creation can fail temporarily, for example
 * because a port is in use. Pekko would rethrow the first failure for the life of the actor system.
 * With this key, each use tries again, so the creator must release its resources when it fails.
 */
public final class RetryingExtensionKey<T> {
  private final ExtensionKey<Holder> holder = new ExtensionKey<>(_ -> new Holder());
  private final Function<ActorSystem<?>, T> creator;

  private final class Holder implements Extension {
    private volatile @Nullable T value;

    private synchronized T create(ActorSystem<?> system) {
      T current = value;
      if (current == null) {
        current = creator.apply(system);
        value = current;
      }
      return current;
    }

    private synchronized @Nullable T afterCreation() {
      return value;
    }
  }

  public RetryingExtensionKey(Function<ActorSystem<?>, T> creator) {
    this.creator = creator;
  }

  /** Returns the extension, and creates it if it does not exist. */
  public T apply(ActorSystem<?> system) {
    Holder ofSystem = holder.apply(system);
    T value = ofSystem.value;
    return value != null ? value : ofSystem.create(system);
  }

  /** Returns the extension if it exists. Like Pekko, waits for a creation that is in progress. */
  public Optional<T> find(ActorSystem<?> system) {
    if (!system.hasExtension(holder)) {
      return Optional.empty();
    }
    Holder ofSystem = holder.apply(system);
    T value = ofSystem.value;
    return Optional.ofNullable(value != null ? value : ofSystem.afterCreation());
  }
}
