package io.pekkoraft.internal.core.common.util;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;

/**
 * Creates and copies Java records by reflection. The record's constructor, and for a copy also its
 * accessors, must be accessible to this class.
 */
public final class RecordReflection {
  private RecordReflection() {}

  /** Supplies the value of each component of a new record. */
  interface ComponentValues {
    Object of(RecordComponent component) throws ReflectiveOperationException;
  }

  /**
   * Returns a copy of a record in which one component has a new value.
   *
   * @param component the name of the component that changes
   * @throws RuntimeException the exception of the record's constructor, if it rejects the value
   */
  @SuppressWarnings("unchecked") // A record class has no subclasses.
  public static <R extends Record> R with(R original, String component, Object value) {
    return create(
        (Class<R>) original.getClass(),
        each -> each.getName().equals(component) ? value : each.getAccessor().invoke(original));
  }

  static <R extends Record> R create(Class<R> type, ComponentValues values) {
    var components = type.getRecordComponents();
    var types = new Class<?>[components.length];
    var arguments = new Object[components.length];
    try {
      for (var i = 0; i < components.length; i++) {
        types[i] = components[i].getType();
        arguments[i] = values.of(components[i]);
      }
      return type.getDeclaredConstructor(types).newInstance(arguments);
    } catch (InvocationTargetException e) {
      throw (RuntimeException) e.getCause(); // Canonical constructors throw no checked exceptions.
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Can't create a " + type.getName() + ": " + e, e);
    }
  }
}
