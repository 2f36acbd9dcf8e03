package io.pekkoraft.testkit;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * Removes two sources of nondeterminism in the JDK, which would otherwise prevent a simulated run
 * from being replayed with its seed.
 *
 * <p>The first source is {@code ThreadLocalRandom}, from which Pekko draws the uids of actors. The
 * second is the default pool of {@code CompletableFuture}, which would run callbacks on threads
 * outside the simulation. This class changes both through {@code sun.misc.Unsafe}.
 *
 * <p>The pool is replaced for the life of the JVM, because the JIT compiler treats its field as a
 * constant. Outside simulated nodes, the replacement therefore acts as the common pool does.
 */
final class DeterministicJdk {
  private static final Object UNSAFE = unsafe();
  private static final long SEED_OFFSET =
      (long) callUnsafe("objectFieldOffset", field(Thread.class, "threadLocalRandomSeed"));

  static {
    routeAsyncPool();
  }

  private DeterministicJdk() {}

  /** Sets the seed of the current thread's {@code ThreadLocalRandom}. */
  static void seedThreadLocalRandom(long seed) {
    // Initialize the generator now, because its first use would otherwise overwrite the seed that
    // is set below.
    ThreadLocalRandom.current();
    callUnsafe("putLong", Thread.currentThread(), SEED_OFFSET, seed);
  }

  /**
   * Runs {@code body}, and then restores the current thread's {@code ThreadLocalRandom}. Later
   * tests on the thread would otherwise draw the same numbers, such as ports, in every run.
   */
  static <T> T restoringThreadLocalRandom(Supplier<T> body) {
    var next = ThreadLocalRandom.current().nextLong();
    try {
      return body.get();
    } finally {
      seedThreadLocalRandom(next);
    }
  }

  /**
   * Replaces the default pool of {@code CompletableFuture}, so that a task that a simulated process
   * (a {@link Node}) submits runs in that process, in the event loop of the {@link World}. All
   * other tasks still run on the original pool.
   */
  private static void routeAsyncPool() {
    // Initialize CompletableFuture before its static field is read.
    CompletableFuture.completedFuture(null);
    var field = field(CompletableFuture.class, "ASYNC_POOL");
    var base = callUnsafe("staticFieldBase", field);
    var offset = (long) callUnsafe("staticFieldOffset", field);
    // Unsafe does not check the type of the value, and a value of another type would corrupt
    // memory.
    if (!field.getType().isAssignableFrom(RoutingPool.class)) {
      throw new IllegalStateException(
          "This JDK's CompletableFuture has a pool that simulations can't replace. Use JDK 25.");
    }
    var original = (ForkJoinPool) callUnsafe("getObject", base, offset);
    callUnsafe("putObjectVolatile", base, offset, new RoutingPool(original));
  }

  static Field field(Class<?> type, String name) {
    try {
      return type.getDeclaredField(name);
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException(
          "This JDK has no field %s.%s, which simulations need. Use JDK 25."
              .formatted(type.getName(), name),
          e);
    }
  }

  /**
   * Obtains {@code sun.misc.Unsafe} by reflection, because a direct reference causes a compiler
   * warning that can't be suppressed.
   */
  private static Object unsafe() {
    try {
      var field = field(Class.forName("sun.misc.Unsafe"), "theUnsafe");
      field.setAccessible(true);
      return field.get(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Simulations can't access sun.misc.Unsafe. Use JDK 25.", e);
    }
  }

  static Object callUnsafe(String name, Object... arguments) {
    for (var method : UNSAFE.getClass().getMethods()) {
      if (method.getName().equals(name) && acceptsArguments(method, arguments)) {
        try {
          return method.invoke(UNSAFE, arguments);
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException("sun.misc.Unsafe." + name + " failed.", e);
        }
      }
    }
    throw new IllegalStateException(
        "This JDK has no method sun.misc.Unsafe." + name + ", which simulations need. Use JDK 25.");
  }

  private static boolean acceptsArguments(Method method, Object[] arguments) {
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
