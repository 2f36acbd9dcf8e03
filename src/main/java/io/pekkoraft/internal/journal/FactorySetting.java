package io.pekkoraft.internal.journal;

import java.util.Optional;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Instantiates a class, such as a metrics factory, whose name is the value of a setting. */
public final class FactorySetting {
  private FactorySetting() {}

  /**
   * Returns a new instance of the configured class; empty if the setting is the empty string.
   *
   * @param key the path of the setting
   * @param type the interface that the class must implement
   * @throws IllegalArgumentException if the class is not found, does not implement {@code type}, or
   *     cannot be instantiated with a constructor without parameters
   */
  public static <T> Optional<T> create(
      ClassicActorSystemProvider system, String key, Class<T> type) {
    var className = system.classicSystem().settings().config().getString(key);
    if (className.isEmpty()) {
      return Optional.empty();
    }
    try {
      var loader = ((ExtendedActorSystem) system.classicSystem()).dynamicAccess().classLoader();
      return Optional.of(
          type.cast(loader.loadClass(className).getDeclaredConstructor().newInstance()));
    } catch (ReflectiveOperationException | ClassCastException | LinkageError e) {
      throw new IllegalArgumentException(
          key
              + " = "
              + className
              + ": the class cannot be instantiated: "
              + (e.getCause() == null ? e : e.getCause())
              + ". The class must be public, implement "
              + type.getName().replace('$', '.')
              + ", and have a public constructor without parameters.",
          e);
    }
  }
}
