package io.pekkoraft.internal.core.common.digest;

import io.pekkoraft.internal.core.common.util.ScalarHash;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.util.ArrayList;
import java.util.List;

/** Hashes of compiled code, which reveal that a release may serialize a state differently. */
final class ClassFiles {
  private static final int MAX_CLASSES = 100;
  private static final String STATE_MACHINE = "io/pekkoraft/StateMachine";

  private static final ClassValue<Long> WITH_HELPERS =
      new ClassValue<>() {
        @Override
        protected Long computeValue(Class<?> type) {
          List<String> names = new ArrayList<>(List.of(internalName(type)));
          long hash = 0;
          for (int i = 0; i < Math.min(names.size(), MAX_CLASSES); i++) {
            byte[] code = read(type, names.get(i));
            if (code.length == 0) {
              continue;
            }
            ClassModel model = ClassFile.of().parse(code);
            // A changed handler must leave the states comparable, so that the change is detected.
            if (i == 0 || model.superclass().filter(ClassFiles::isStateMachine).isEmpty()) {
              hash = ScalarHash.combine(hash, ScalarHash.ofBytes(code));
              addReferences(model, names);
            }
          }
          return hash;
        }
      };

  private ClassFiles() {}

  static long hashOf(Class<?> type) {
    return ScalarHash.ofBytes(read(type, internalName(type)));
  }

  /**
   * Like {@link #hashOf}, but includes the nearest classes that {@code type} refers to and that
   * share the first two segments of its package name.
   */
  static long hashWithHelpers(Class<?> type) {
    return WITH_HELPERS.get(type);
  }

  private static boolean isStateMachine(ClassEntry type) {
    return type.asInternalName().equals(STATE_MACHINE);
  }

  private static void addReferences(ClassModel model, List<String> names) {
    String prefix = names.getFirst().replaceFirst("^((?:[^/]+/){0,2}).*", "$1");
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof ClassEntry type
          && type.asInternalName().startsWith(prefix)
          && !type.asInternalName().matches("(java/|scala/|\\[).*")
          && !names.contains(type.asInternalName())) {
        names.add(type.asInternalName());
      }
    }
  }

  private static String internalName(Class<?> type) {
    return type.getName().replace('.', '/');
  }

  /** Returns the class file, or no bytes if the class was generated. */
  private static byte[] read(Class<?> neighbor, String internalName) {
    try (InputStream in = neighbor.getResourceAsStream("/" + internalName + ".class")) {
      return in == null ? new byte[0] : in.readAllBytes();
    } catch (IOException _) {
      return new byte[0];
    }
  }
}
