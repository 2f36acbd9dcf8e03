package io.pekkoraft;

import io.pekkoraft.testkit.Watchdog;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.time.Duration;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * A JUnit extension that fails a hanging test, so that the test cannot stall the build. Each test,
 * constructor and lifecycle method runs under a {@link Watchdog} with the time limit {@code
 * tests.timeout-minutes}, which the POM sets. JUnit discovers this extension through the service
 * loader.
 *
 * <p>JUnit's own default timeout is not used, because it cannot abort a call of {@code
 * CompletableFuture.join()} or an endless loop, does not cover dynamic tests, and also counts the
 * time that a low-priority test spends waiting for a processor.
 */
public final class DefaultTimeout implements InvocationInterceptor {
  @Override
  public <T> T interceptTestClassConstructor(
      Invocation<T> invocation,
      ReflectiveInvocationContext<Constructor<T>> target,
      ExtensionContext context)
      throws Throwable {
    return watch(invocation, context);
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  @Override
  public <T> T interceptTestFactoryMethod(
      Invocation<T> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    return watch(invocation, context);
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> invocation, DynamicTestInvocationContext target, ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  @Override
  public void interceptAfterEachMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> target,
      ExtensionContext context)
      throws Throwable {
    watch(invocation, context);
  }

  private static <T> T watch(Invocation<T> invocation, ExtensionContext context) throws Throwable {
    var minutes =
        context.getConfigurationParameter("tests.timeout-minutes", Double::valueOf).orElse(0.0);
    return Watchdog.run(
        "The test \"%s\", %s".formatted(context.getDisplayName(), context.getUniqueId()),
        Duration.ofMillis((long) (minutes * 60_000)),
        invocation::proceed);
  }
}
