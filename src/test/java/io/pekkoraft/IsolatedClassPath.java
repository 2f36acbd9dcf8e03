package io.pekkoraft;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/**
 * Runs a program in a separate class loader whose class path differs from the class path of the
 * tests. A test can thus remove a dependency, or replace it with another version.
 */
public final class IsolatedClassPath {
  private IsolatedClassPath() {}

  /**
   * @param keeps selects entries of the tests' class path by their file names
   * @param jars further entries
   * @param arguments for the only public constructor of the program
   */
  public static String run(
      Class<? extends Callable<String>> program,
      Predicate<String> keeps,
      List<File> jars,
      Object... arguments)
      throws Exception {
    var classPath = new ArrayList<URL>();
    for (var entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      var file = new File(entry);
      if (keeps.test(file.getName())) {
        classPath.add(file.toURI().toURL());
      }
    }
    for (var jar : jars) {
      classPath.add(jar.toURI().toURL());
    }
    // Not closed, because event loops load classes while they end.
    var loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    var previous = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      var constructor = loader.loadClass(program.getName()).getConstructors()[0];
      return (String) ((Callable<?>) constructor.newInstance(arguments)).call();
    } finally {
      Thread.currentThread().setContextClassLoader(previous);
    }
  }
}
