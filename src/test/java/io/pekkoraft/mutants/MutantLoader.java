package io.pekkoraft.mutants;

import io.pekkoraft.testkit.NodeConfig;
import io.pekkoraft.testkit.Watchdog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * A class loader that compiles a mutant's edited sources in memory. It defines the classes of the
 * changed packages, and of all packages that depend on them. The parent loads all other classes.
 */
final class MutantLoader extends ClassLoader {
  /**
   * Classes that the parent always loads, with their nested classes. Reading the configuration
   * takes long, and each copy of the watchdog would start a thread.
   */
  private static final List<String> SHARED_CLASSES =
      List.of(NodeConfig.class.getName(), Watchdog.class.getName());

  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /** Shared and never closed, so that the classes of all jars are indexed only once. */
  private static final StandardJavaFileManager FILE_MANAGER =
      COMPILER.getStandardFileManager(null, null, null);

  private static final PackageDependencies PACKAGES = new PackageDependencies(FILE_MANAGER);

  private final Map<String, byte[]> mutatedClasses;
  private final Set<String> redefinedPackages;

  MutantLoader(Mutant mutant) {
    super(MutantLoader.class.getClassLoader());
    mutatedClasses = compile(mutant.name(), mutant.patched());
    redefinedPackages =
        PACKAGES.dependentsOf(mutatedClasses.keySet(), entryPoints(mutant.scenario()));
  }

  private static List<String> entryPoints(SeededScenario scenario) {
    return scenario.body() instanceof UnitTests tests
        ? List.of(UnitTests.class.getName(), tests.className())
        : List.of(scenario.getClass().getName());
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!redefinedPackages.contains(PackageDependencies.packageOf(name))
        || SHARED_CLASSES.contains(name.split("\\$")[0])) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      var loaded = findLoadedClass(name);
      return loaded == null ? define(name) : loaded;
    }
  }

  private Class<?> define(String name) throws ClassNotFoundException {
    try (var original = getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (original == null) {
        throw new ClassNotFoundException(name);
      }
      var bytes =
          mutatedClasses.containsKey(name) ? mutatedClasses.get(name) : original.readAllBytes();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  /** Returns the compiled classes by name. */
  static Map<String, byte[]> compile(String mutant, Map<Path, String> patched) {
    var errors = new StringWriter();
    var classes = new HashMap<String, ByteArrayOutputStream>();
    var sources =
        patched.entrySet().stream().map(e -> new InMemorySource(e.getKey(), e.getValue()));
    var options = List.of("-proc:none", "-nowarn", "-parameters", "-g");
    if (!COMPILER
        .getTask(errors, new InMemoryOutput(classes), null, options, null, sources.toList())
        .call()) {
      throw new IllegalStateException(
          "The mutant \"" + mutant + "\" does not compile. Update its edits.\n" + errors);
    }
    var compiled = new HashMap<String, byte[]>();
    classes.forEach((name, bytes) -> compiled.put(name, bytes.toByteArray()));
    return compiled;
  }

  private static final class InMemorySource extends SimpleJavaFileObject {
    private final String text;

    private InMemorySource(Path file, String text) {
      super(file.toUri(), Kind.SOURCE);
      this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return text;
    }
  }

  private static final class InMemoryOutput
      extends ForwardingJavaFileManager<StandardJavaFileManager> {
    private final Map<String, ByteArrayOutputStream> classes;

    private InMemoryOutput(Map<String, ByteArrayOutputStream> classes) {
      super(FILE_MANAGER);
      this.classes = classes;
    }

    @Override
    public JavaFileObject getJavaFileForOutput(
        JavaFileManager.Location location,
        String name,
        JavaFileObject.Kind kind,
        FileObject sibling) {
      return new SimpleJavaFileObject(URI.create("memory:///" + name), kind) {
        @Override
        public OutputStream openOutputStream() {
          return classes.computeIfAbsent(name, n -> new ByteArrayOutputStream());
        }
      };
    }
  }
}
