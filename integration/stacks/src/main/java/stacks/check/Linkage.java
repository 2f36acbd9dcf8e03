package stacks.check;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Handle;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.Remapper;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Finds what a jar uses but the class path lacks. The JVM would report it only when the code runs,
 * which may be in the middle of a failure.
 */
public final class Linkage {
  /**
   * The packages to check, each with a class that shows whether the application has them. The
   * longest prefix applies.
   */
  private static final Map<String, String> LIBRARIES =
      Map.ofEntries(
          Map.entry("scala/", "scala/Option"),
          Map.entry("com/typesafe/", "com/typesafe/config/Config"),
          Map.entry("com/fasterxml/", "com/fasterxml/jackson/core/JsonParser"),
          Map.entry("net/jpountz/", "org/apache/pekko/serialization/jackson/JacksonMigration"),
          Map.entry("org/slf4j/", "org/slf4j/Logger"),
          Map.entry("io/micrometer/", "io/micrometer/prometheusmetrics/PrometheusConfig"),
          Map.entry("io/netty/", "io/netty/channel/Channel"),
          Map.entry("io/netty/channel/epoll/", "io/netty/channel/epoll/Epoll"),
          Map.entry("org/apache/pekko/", "org/apache/pekko/Done"),
          Map.entry("org/apache/pekko/http/", "org/apache/pekko/http/javadsl/server/Route"),
          Map.entry(
              "org/apache/pekko/management/",
              "org/apache/pekko/management/javadsl/PekkoManagement"),
          Map.entry(
              "org/apache/pekko/management/cluster/bootstrap/",
              "org/apache/pekko/management/cluster/bootstrap/JoinDecider"),
          Map.entry("org/apache/pekko/discovery/", "org/apache/pekko/discovery/Lookup"),
          Map.entry("org/apache/pekko/projection/", "org/apache/pekko/projection/Projection"));

  /** The classes that the library loads only where their dependencies exist. */
  private static final String GUARDED = ".*[/$]SincePekko\\w+(\\$.*)?";

  private final Map<String, Optional<ClassNode>> classes = new HashMap<>();
  private final Set<String> problems = new TreeSet<>();

  /** The argument is a class path of jars that are also on the JVM's class path. */
  public static void main(String[] arguments) throws IOException {
    var linkage = new Linkage();
    for (var path : arguments[0].split(File.pathSeparator)) {
      try (var jar = new ZipFile(path)) {
        jar.stream()
            .filter(entry -> entry.getName().endsWith(".class"))
            .map(entry -> entry.getName().replace(".class", ""))
            .filter(name -> !name.matches(GUARDED))
            .forEach(name -> linkage.check(linkage.find(name).orElseThrow()));
      }
    }
    linkage.problems.forEach(System.out::println);
    System.exit(linkage.problems.isEmpty() ? 0 : 1);
  }

  private void check(ClassNode user) {
    var usedTypes =
        new Remapper() {
          @Override
          public String map(String type) {
            if (isChecked(type) && find(type).isEmpty()) {
              problems.add(user.name + " uses the missing class " + type);
            }
            return type;
          }
        };
    user.accept(new ClassRemapper(new ClassNode(), usedTypes));
    for (var method : user.methods) {
      for (var step : method.instructions) {
        if (!isCallOfOverridden(user, method, step)) {
          check(user, step);
        }
      }
    }
    if (!Modifier.isAbstract(user.access)) {
      checkAbstractMethods(user);
    }
  }

  private void check(ClassNode user, AbstractInsnNode step) {
    if (step instanceof MethodInsnNode call) {
      checkMember(user, call.owner, call.name + call.desc);
    } else if (step instanceof FieldInsnNode field) {
      checkMember(user, field.owner, field.name + field.desc);
    } else if (step instanceof InvokeDynamicInsnNode lambda) {
      for (var argument : lambda.bsmArgs) {
        if (argument instanceof Handle target) {
          checkMember(user, target.getOwner(), target.getName() + target.getDesc());
        }
      }
    }
  }

  /** A library that lacks a method does not call its override either. */
  private static boolean isCallOfOverridden(
      ClassNode user, MethodNode method, AbstractInsnNode step) {
    return step instanceof MethodInsnNode call
        && call.owner.equals(user.superName)
        && !call.name.equals("<init>")
        && call.name.equals(method.name)
        && call.desc.equals(method.desc);
  }

  private void checkMember(ClassNode user, String owner, String member) {
    var owners =
        member.startsWith("<init>") ? find(owner).stream().toList() : hierarchy(owner).toList();
    var isComplete = owners.stream().flatMap(Linkage::parents).allMatch(it -> find(it).isPresent());
    if (isComplete
        && owners.stream().anyMatch(type -> isChecked(type.name))
        && owners.stream().flatMap(Linkage::members).noneMatch(member::equals)) {
      problems.add(user.name + " uses the missing member " + owner + "." + member);
    }
  }

  private void checkAbstractMethods(ClassNode user) {
    var required = new HashSet<String>();
    var implemented = new HashSet<String>();
    hierarchy(user.name)
        .flatMap(type -> type.methods.stream())
        .forEach(
            it -> (Modifier.isAbstract(it.access) ? required : implemented).add(it.name + it.desc));
    required.removeAll(implemented);
    required.forEach(method -> problems.add(user.name + " does not implement " + method));
  }

  private boolean isChecked(String type) {
    return LIBRARIES.keySet().stream()
        .filter(type::startsWith)
        .max(Comparator.comparing(String::length))
        .flatMap(prefix -> find(LIBRARIES.get(prefix)))
        .isPresent();
  }

  private static Stream<String> members(ClassNode type) {
    return Stream.concat(
        type.methods.stream().map(it -> it.name + it.desc),
        type.fields.stream().map(it -> it.name + it.desc));
  }

  private static Stream<String> parents(ClassNode type) {
    return Stream.concat(Stream.ofNullable(type.superName), type.interfaces.stream());
  }

  private Stream<ClassNode> hierarchy(String name) {
    return find(name).stream()
        .flatMap(type -> Stream.concat(Stream.of(type), parents(type).flatMap(this::hierarchy)));
  }

  private Optional<ClassNode> find(String name) {
    return classes.computeIfAbsent(name, Linkage::read);
  }

  private static Optional<ClassNode> read(String name) {
    try (var in = ClassLoader.getSystemResourceAsStream(name + ".class")) {
      if (in == null) {
        return Optional.empty();
      }
      var type = new ClassNode();
      new ClassReader(in)
          .accept(
              type,
              name.startsWith("io/pekkoraft/") ? ClassReader.SKIP_DEBUG : ClassReader.SKIP_CODE);
      return Optional.of(type);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
