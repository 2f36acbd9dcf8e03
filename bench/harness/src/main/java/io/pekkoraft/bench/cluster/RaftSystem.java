package io.pekkoraft.bench.cluster;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Caller;
import io.pekkoraft.bench.load.Workload.Variant;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A system to measure: an implementation of Raft with its build and its configuration.
 *
 * @param name the name in the results
 * @param javaArguments the class path and the options of its JVMs
 * @param isRelease whether it is release 0.4.0 of Pekko Raft, which lacks some cases
 */
public record RaftSystem(
    String name, Implementation implementation, List<String> javaArguments, boolean isRelease) {
  private static final Set<Variant> NOT_IN_RELEASE =
      Set.of(Variant.PUBLISH, Variant.WATCHED, Variant.STALLED, Variant.DISK, Variant.AOT);

  /**
   * @param text {@code IMPLEMENTATION[@LIBRARY] [JVM-OPTION ...]}
   * @param commonOptions the JVM options of all systems, which those of the text override
   */
  public static RaftSystem parse(
      String name, String text, List<String> commonOptions, ClassPaths classPaths)
      throws IOException {
    var words = List.of(text.strip().split("\\s+"));
    var parts = words.getFirst().split("@", 2);
    var implementation = implementation(parts[0]);
    var isOurs = implementation == Implementation.PEKKO_RAFT;
    if (parts.length > 1 && !isOurs) {
      throw new IllegalArgumentException("Only pekko-raft can have another build: " + text);
    }
    var jars =
        classPaths.of(implementation, parts.length > 1 ? ClassPaths.split(parts[1]) : List.of());
    if (isOurs && !ClassPaths.hasEntry(jars, "io/pekkoraft/StateMachine.class")) {
      throw new IllegalArgumentException(words.getFirst() + " names no build of Pekko Raft.");
    }
    var arguments = new ArrayList<String>();
    arguments.add("-cp");
    arguments.add(
        jars.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)));
    var tuning = classPaths.module(implementation).resolve("jvm.options");
    if (Files.exists(tuning)) {
      arguments.add("@" + tuning);
    }
    arguments.addAll(commonOptions);
    arguments.addAll(words.subList(1, words.size()));
    var isRelease = isOurs && !ClassPaths.hasEntry(jars, "io/pekkoraft/DiskStateMachine.class");
    return new RaftSystem(name, implementation, arguments, isRelease);
  }

  private static Implementation implementation(String name) {
    return Arrays.stream(Implementation.values())
        .filter(each -> each.toString().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "Unknown system " + name + "; known are " + List.of(Implementation.values())));
  }

  /** Whether this is our library, in any build and configuration. */
  public boolean isOurs() {
    return implementation == Implementation.PEKKO_RAFT;
  }

  public boolean supports(Workload workload) {
    var isNew = workload.caller() == Caller.OUTSIDE || NOT_IN_RELEASE.contains(workload.variant());
    return implementation.supports(workload) && !(isRelease && isNew);
  }

  /** The name without characters that a file name can't have. */
  String fileName() {
    return name.replaceAll("[^a-zA-Z0-9.-]+", "-");
  }

  public RaftSystem withOptions(String... options) {
    var all = new ArrayList<>(javaArguments);
    all.addAll(List.of(options));
    return new RaftSystem(name, implementation, all, isRelease);
  }
}
