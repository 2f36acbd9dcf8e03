package io.pekkoraft.internal.journal;

import java.util.Optional;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Instantiates the class that a setting names. */
public final class FactorySetting {
  private FactorySetting() {}

  /**
   * Creates the object; empty if the setting is empty.
   *
   * @param key the path of the setting
   * @param type the interface that the class must implement
   * @throws IllegalArgumentException if no such object can be created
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
              + ": no object of this class can be created: "
              + (e.getCause() == null ? e : e.getCause())
              + ". The class must be public, implement "
              + type.getName().replace('$', '.')
              + ", and have a public constructor without parameters.",
          e);
    }
  }
}
