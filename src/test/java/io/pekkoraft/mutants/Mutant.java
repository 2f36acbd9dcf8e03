package io.pekkoraft.mutants;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A deliberate mistake in the main source code. It breaks one rule, and a simulated test scenario
 * must reveal it.
 *
 * @param name describes the mistake
 * @param brokenRule a section of the paper or the thesis, or a guarantee of this library. The
 *     prefix {@code own:} marks such a guarantee
 * @param scenario the scenario that must fail with this mutant
 * @param firstSeed the first seed to run; for a mutant that few seeds reveal, a seed that is known
 *     to reveal it
 * @param edits the changes that make the mistake
 */
record Mutant(
    String name, String brokenRule, SeededScenario scenario, long firstSeed, List<Edit> edits) {
  /**
   * Replaces code in one file.
   *
   * @param type the top-level class whose source is edited; see {@link SourceFiles#of}
   * @param text the code to replace, which must occur exactly once; white space is ignored
   */
  record Edit(String type, String text, String replacement) {
    private static final Pattern TOKEN = Pattern.compile("\\w+|[^\\w\\s]");

    Path file() {
      return SourceFiles.of(type);
    }

    private String applyTo(String source) {
      var tokens = TOKEN.matcher(text).results().map(token -> Pattern.quote(token.group()));
      var found = Pattern.compile(tokens.collect(Collectors.joining("\\s*"))).matcher(source);
      var count = found.results().count();
      if (count != 1) {
        throw new IllegalStateException(
            type + " has this code " + count + " times, not once: " + text);
      }
      return found.replaceFirst(Matcher.quoteReplacement(replacement));
    }
  }

  static Mutant mutant(String name, String brokenRule, SeededScenario scenario, Edit... edits) {
    return new Mutant(name, brokenRule, scenario, 1, List.of(edits));
  }

  Mutant withFirstSeed(long seed) {
    return new Mutant(name, brokenRule, scenario, seed, edits);
  }

  static Edit edit(String type, String text, String replacement) {
    return new Edit(type, text, replacement);
  }

  /** Applies the edits, and returns the text of each changed file by its path. */
  Map<Path, String> patched() {
    var patched = new LinkedHashMap<Path, String>();
    for (var edit : edits) {
      try {
        patched.compute(
            edit.file(), (file, before) -> edit.applyTo(before == null ? source(file) : before));
      } catch (IllegalStateException e) {
        throw new IllegalStateException(
            "The mutant \""
                + name
                + "\" no longer matches the source. Update its edits. "
                + e.getMessage(),
            e);
      }
    }
    return patched;
  }

  private static String source(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
