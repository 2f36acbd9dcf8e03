package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.net.URI;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Finds the {@link Mutant}s. A mutant is a deliberate mistake in the main source code that a test
 * scenario must detect.
 */
final class Mutants {
  /**
   * Makes a leader probe from the match index after each rejection. This is correct (§5.3), but
   * slower. Some mutants of the follower need this edit. The unchanged leader searches for the
   * first entry in which the logs differ, and that search would hide the follower's mistake.
   */
  static final Mutant.Edit PROBE_FROM_MATCH =
      edit("Progress", "candidate.min(beforeRejected).max(match).next();", "match.next();");

  /** A correct variant of the leader, which must not be caught. */
  static final Mutant SLOWER_LEADER =
      mutant("a slower leader", "nothing", Scenario.CONFLICTING_TAIL, PROBE_FROM_MATCH);

  private static final List<Class<?>> LISTS =
      ReflectionSupport.streamAllClassesInPackage(
              Mutants.class.getPackageName(), type -> true, name -> name.matches(".*\\wMutants"))
          .sorted(Comparator.comparing(Class::getName))
          .toList();

  private Mutants() {}

  /** The mutants of all modules on the class path. */
  static Stream<Mutant> all() {
    return lists().flatMap(Mutants::in);
  }

  /**
   * The classes on the class path that list mutants. Such a class is in this package, has a name
   * like {@link ReadMutants}, and has a static method {@code all()}.
   */
  static Stream<Class<?>> lists() {
    return LISTS.stream();
  }

  static Stream<Class<?>> listsInModuleOf(Class<?> test) {
    return lists().filter(list -> location(list).equals(location(test)));
  }

  static Stream<Mutant> in(Class<?> list) {
    var all = ReflectionSupport.findMethod(list, "all").orElseThrow();
    return ((Stream<?>) ReflectionSupport.invokeMethod(all, null)).map(Mutant.class::cast);
  }

  /** The entry of the class path from which a class was loaded. */
  static Path location(Class<?> type) {
    return Path.of(URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString()));
  }
}
