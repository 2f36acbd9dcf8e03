package io.pekkoraft.testkit;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Makes two sources of nondeterminism in the JDK deterministic: {@code ThreadLocalRandom}, from
 * which actors get their uids, and the default pool of {@code CompletableFuture}.
 */
final class DeterministicJdk {
  private static final Object UNSAFE = unsafe();
  private static final long SEED_OFFSET =
      (long) call("objectFieldOffset", field(Thread.class, "threadLocalRandomSeed"));

  static {
    routeAsyncPool();
  }

  private DeterministicJdk() {}

  /** Sets the seed of this thread's {@code ThreadLocalRandom}. */
  static void seedThreadLocalRandom(long seed) {
    ThreadLocalRandom.current(); // The first call would overwrite the seed that is set below.
    call("putLong", Thread.currentThread(), SEED_OFFSET, seed);
  }

  private static void routeAsyncPool() {
    CompletableFuture.completedFuture(null); // Initializes the class.
    var field = field(CompletableFuture.class, "ASYNC_POOL");
    var base = call("staticFieldBase", field);
    var offset = (long) call("staticFieldOffset", field);
    var original = (Executor) call("getObject", base, offset);
    Executor routed =
        task -> {
          var node = World.currentNode();
          if (node == null) {
            original.execute(task);
          } else {
            node.execute(task);
          }
        };
    call("putObjectVolatile", base, offset, routed);
  }

  private static Field field(Class<?> type, String name) {
    try {
      return type.getDeclaredField(name);
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException(
          "This JDK has no field %s.%s, which simulations need. Use JDK 17."
              .formatted(type.getName(), name),
          e);
    }
  }

  /**
   * {@code sun.misc.Unsafe}, by reflection: naming it in code causes a warning that can't be
   * suppressed.
   */
  private static Object unsafe() {
    try {
      var field = field(Class.forName("sun.misc.Unsafe"), "theUnsafe");
      field.setAccessible(true);
      return field.get(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Simulations can't access sun.misc.Unsafe. Use JDK 17.", e);
    }
  }

  private static Object call(String name, Object... arguments) {
    for (var method : UNSAFE.getClass().getMethods()) {
      if (method.getName().equals(name) && fits(method, arguments)) {
        try {
          return method.invoke(UNSAFE, arguments);
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException("sun.misc.Unsafe." + name + " failed.", e);
        }
      }
    }
    throw new IllegalStateException(
        "This JDK has no method sun.misc.Unsafe." + name + ", which simulations need. Use JDK 17.");
  }

  private static boolean fits(Method method, Object[] arguments) {
    var types = method.getParameterTypes();
    if (types.length != arguments.length) {
      return false;
    }
    for (var i = 0; i < types.length; i++) {
      if (types[i] != long.class && !types[i].isInstance(arguments[i])) {
        return false;
      }
    }
    return true;
  }
}
