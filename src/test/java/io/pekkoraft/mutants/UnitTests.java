package io.pekkoraft.mutants;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Runs the test methods without parameters of a deterministic test class as a scenario. Only a
 * failed assertion or a violated invariant counts as a failure of the scenario.
 *
 * @param selector the name of the class, in full or relative to {@code io.pekkoraft.internal}.
 *     {@code $Inner} selects a nested class, and {@code #method} selects one test
 */
record UnitTests(String selector) implements LongConsumer {
  String className() {
    var name = selector.split("#")[0];
    return name.startsWith("io.pekkoraft.") ? name : "io.pekkoraft.internal." + name;
  }

  private Class<?> type() {
    return ReflectionSupport.tryToLoadClass(
            className(), Thread.currentThread().getContextClassLoader())
        .getOrThrow(IllegalStateException::new);
  }

  List<Method> tests() {
    var classAndMethod = selector.split("#");
    var tests =
        methods(type(), Test.class).stream()
            .filter(test -> test.getParameterCount() == 0)
            .filter(test -> classAndMethod.length == 1 || test.getName().equals(classAndMethod[1]))
            .toList();
    if (tests.isEmpty()) {
      throw new IllegalStateException("No test matches " + selector);
    }
    return tests;
  }

  @Override
  public void accept(long seed) {
    var type = type();
    methods(type, BeforeAll.class).forEach(setUp -> ReflectionSupport.invokeMethod(setUp, null));
    try {
      runTests(type, seed);
    } finally {
      methods(type, AfterAll.class)
          .forEach(tearDown -> ReflectionSupport.invokeMethod(tearDown, null));
    }
  }

  private void runTests(Class<?> type, long seed) {
    for (var test : tests()) {
      var instance = newInstance(type);
      injectTempDirs(instance);
      try {
        methods(type, BeforeEach.class)
            .forEach(setUp -> ReflectionSupport.invokeMethod(setUp, instance));
        ReflectionSupport.invokeMethod(test, instance);
      } catch (AssertionError | Invariant.Violation e) {
        throw new AssertionError(
            "Seed " + seed + " failed: " + test.getAnnotation(DisplayName.class).value(), e);
      } finally {
        methods(type, AfterEach.class)
            .forEach(tearDown -> ReflectionSupport.invokeMethod(tearDown, instance));
      }
    }
  }

  private static Object newInstance(Class<?> type) {
    return type.isMemberClass()
        ? ReflectionSupport.newInstance(type, newInstance(type.getEnclosingClass()))
        : ReflectionSupport.newInstance(type);
  }

  private static void injectTempDirs(Object instance) {
    for (var field : AnnotationSupport.findAnnotatedFields(instance.getClass(), TempDir.class)) {
      try {
        var parent = Files.createDirectories(Path.of("target", "mutants").toAbsolutePath());
        ReflectionSupport.makeAccessible(field)
            .set(instance, Files.createTempDirectory(parent, null));
      } catch (IOException | IllegalAccessException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private static List<Method> methods(Class<?> type, Class<? extends Annotation> annotation) {
    return AnnotationSupport.findAnnotatedMethods(
        type, annotation, HierarchyTraversalMode.TOP_DOWN);
  }
}
