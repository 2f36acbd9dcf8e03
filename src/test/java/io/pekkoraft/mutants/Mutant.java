package io.pekkoraft.mutants;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An edit of the main source that breaks one rule.
 *
 * @param name the mistake
 * @param breaks the rule: a section of the paper or the thesis, or a guarantee of this library
 * @param story the story that must fail
 * @param seed the first seed to run; for a mutant that few seeds catch, a seed that is known to
 *     catch it
 * @param edits the changes that make the mistake
 */
record Mutant(String name, String breaks, Story story, long seed, List<Edit> edits) {
  /**
   * Replaces code in one file.
   *
   * @param file relative to {@code io/pekkoraft}
   * @param text the code to replace, which must occur exactly once; white space is ignored
   */
  record Edit(String file, String text, String replacement) {
    private static final Pattern TOKEN = Pattern.compile("\\w+|[^\\w\\s]");

    private String applyTo(String source) {
      var words = TOKEN.matcher(text).results().map(token -> Pattern.quote(token.group()));
      var found = Pattern.compile(words.collect(Collectors.joining("\\s*"))).matcher(source);
      var count = found.results().count();
      if (count != 1) {
        throw new IllegalStateException(
            file + " has this code " + count + " times, not once: " + text);
      }
      return found.replaceFirst(Matcher.quoteReplacement(replacement));
    }
  }

  static Mutant mutant(String name, String breaks, Story story, Edit... edits) {
    return new Mutant(name, breaks, story, 1, List.of(edits));
  }

  Mutant from(long firstSeed) {
    return new Mutant(name, breaks, story, firstSeed, edits);
  }

  static Edit edit(String file, String text, String replacement) {
    return new Edit(file, text, replacement);
  }

  /**
   * The changed source files by name.
   *
   * @param source reads the original of a file
   */
  Map<String, String> patched(UnaryOperator<String> source) {
    var patched = new LinkedHashMap<String, String>();
    for (var edit : edits) {
      try {
        patched.compute(
            edit.file(),
            (file, before) -> edit.applyTo(before == null ? source.apply(file) : before));
      } catch (IllegalStateException e) {
        throw new IllegalStateException(
            "The mutant \"" + name + "\" does not fit the source any more: change its edits.", e);
      }
    }
    return patched;
  }

  @Override
  public String toString() {
    return name;
  }
}
