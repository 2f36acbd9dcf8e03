package io.pekkoraft.mutants;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The mutants that {@link MutantTest} runs. All mutants would take too long for CI, so {@code
 * -Pfull,short} runs one of eight shares. The hash of the commit selects the share, so that
 * successive commits cover all mutants, and a commit always has the same result.
 *
 * @param named a regular expression that must occur in the mutant's name; empty for all mutants
 * @param file a regular expression that must occur in the path of a file that the mutant edits
 * @param listClass the simple name of the class that lists the mutants, such as {@code ReadMutants}
 * @param share the part to run of the mutants that remain after these filters
 */
record MutantSelection(String named, String file, String listClass, Share share) {
  private static final String COMMAND = "mvn test -Dtest=MutantTest";
  private static final int SHARES_IN_CI = 8;

  /**
   * Shares consist of batches of mutants that have the same scenario, because one run of the
   * unchanged source serves a whole batch. The limit keeps the shares similar in duration.
   */
  private static final int BATCH_SIZE = 5;

  /** Every {@code count}th batch, beginning with the {@code number}th. Numbers begin at 1. */
  record Share(int number, int count) {
    static final Share ALL = new Share(1, 1);

    Share {
      if (number < 1 || number > count) {
        throw new IllegalArgumentException("There is no share %d of %d.".formatted(number, count));
      }
    }

    static Share parse(String text) {
      if (!text.matches("\\d+/\\d+")) {
        throw new IllegalArgumentException("-Dmutants.share must be like 3/8, but is " + text);
      }
      var parts = text.split("/");
      return new Share(Integer.parseInt(parts[0]), Integer.parseInt(parts[1]));
    }
  }

  static MutantSelection of(Properties properties) {
    return of(properties, () -> commitHash().orElseGet(MutantSelection::hashOfMutatedSources));
  }

  /**
   * @param hash returns a hexadecimal hash that identifies the version of the source
   */
  static MutantSelection of(Properties properties, Supplier<String> hash) {
    var share = Share.ALL;
    if (properties.containsKey("mutants.share")) {
      share = Share.parse(properties.getProperty("mutants.share"));
    } else if (Boolean.parseBoolean(properties.getProperty("tests.short"))) {
      var hex = hash.get();
      var lastDigit = Character.digit(hex.charAt(hex.length() - 1), 16);
      share = new Share(lastDigit % SHARES_IN_CI + 1, SHARES_IN_CI);
    }
    return new MutantSelection(
        properties.getProperty("mutants.named", ""),
        properties.getProperty("mutants.file", ""),
        properties.getProperty("mutants.class", ""),
        share);
  }

  /** Returns an empty result if Git is not installed, or the source is not in a repository. */
  private static Optional<String> commitHash() {
    try {
      var git =
          new ProcessBuilder("git", "rev-parse", "HEAD").redirectError(Redirect.DISCARD).start();
      var output = new String(git.getInputStream().readAllBytes(), UTF_8).strip();
      return Optional.of(output).filter(text -> text.matches("[0-9a-f]{40,}"));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static String hashOfMutatedSources() {
    return Integer.toHexString(Mutants.all().map(Mutant::patched).toList().hashCode());
  }

  /** The selected mutants among those that these classes list. */
  List<Mutant> mutants(Stream<Class<?>> lists) {
    var batches =
        matching(lists)
            .collect(groupingBy(Mutant::scenario, LinkedHashMap::new, toList()))
            .values()
            .stream()
            .flatMap(ofScenario -> ofScenario.stream().gather(Gatherers.windowFixed(BATCH_SIZE)))
            .toList();
    return IntStream.iterate(share.number() - 1, i -> i < batches.size(), i -> i + share.count())
        .mapToObj(batches::get)
        .flatMap(List::stream)
        .toList();
  }

  /** The mutants of all shares that pass the filters. */
  Stream<Mutant> matching(Stream<Class<?>> lists) {
    var hasName = Pattern.compile(named).asPredicate();
    var hasPath = Pattern.compile(file).asPredicate();
    return lists
        .filter(list -> listClass.isEmpty() || list.getSimpleName().equals(listClass))
        .flatMap(Mutants::in)
        .filter(mutant -> hasName.test(mutant.name()))
        .filter(mutant ->
            mutant.edits().stream().anyMatch(edit -> hasPath.test(edit.file().toString())));
  }

  /** Each module and share has a file of its own, so that several can run at the same time. */
  Path reportFile(Class<?> test) {
    var suffix =
        share.equals(Share.ALL) ? "" : "-%d-of-%d".formatted(share.number(), share.count());
    return Mutants.location(test).resolveSibling("mutants" + suffix + ".md");
  }

  /** The command that runs the same mutants again. */
  String command() {
    return COMMAND
        + (named.isEmpty() ? "" : " -Dmutants.named='" + named + "'")
        + (file.isEmpty() ? "" : " -Dmutants.file='" + file + "'")
        + (listClass.isEmpty() ? "" : " -Dmutants.class=" + listClass)
        + (share.equals(Share.ALL)
            ? ""
            : " -Dmutants.share=" + share.number() + "/" + share.count());
  }

  /** The command that runs one mutant. A dot matches each character that would need quoting. */
  static String commandFor(Mutant mutant) {
    var pattern = "^" + mutant.name().replaceAll("[^\\w ,-]", ".") + "$";
    return new MutantSelection(pattern, "", "", Share.ALL).command();
  }
}
