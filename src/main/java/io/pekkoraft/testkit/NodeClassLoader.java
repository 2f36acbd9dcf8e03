package io.pekkoraft.testkit;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;

/**
 * The class loader of the actor systems of simulated nodes. To make a node start faster, it hides
 * the files that each actor system would otherwise read from every jar: the manifests and {@code
 * reference.conf}. A node receives its complete configuration from {@link NodeConfig} instead.
 */
final class NodeClassLoader extends ClassLoader {
  /**
   * Creates a class loader that delegates to the context class loader of the current thread, so
   * that the test's own classes are found.
   */
  NodeClassLoader() {
    super(Thread.currentThread().getContextClassLoader());
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    return name.equals("META-INF/MANIFEST.MF") || name.equals("reference.conf")
        ? Collections.emptyEnumeration()
        : super.getResources(name);
  }
}
