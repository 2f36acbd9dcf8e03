package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The modules of Pekko Raft that an application may lack. The highest module is first, because its
 * dependency also brings the lower module.
 */
@NullMarked
public enum OptionalModule {
  JOURNAL("pekko-raft-persistence", "archive|event-store|persistence"),
  CLUSTER("pekko-raft-cluster", "backup|downing|http|metrics|placement");

  private final String include;
  private final String sections;

  /**
   * @param sections a pattern for the sections under {@code pekko-raft} that have the module's
   *     settings
   */
  OptionalModule(String include, String sections) {
    this.include = include;
    this.sections = sections;
  }

  /**
   * Rejects a configuration that includes the file of a missing module. The core module has a file
   * for each include. That file sets a mark, which the file of the module removes.
   *
   * @throws IllegalArgumentException if a mark remains; the message names the dependency to add
   */
  public static void requireIncluded(Config config) {
    for (var module : values()) {
      if (config.hasPath("pekko-raft.missing-module." + module.word())) {
        throw new IllegalArgumentException(
            "The configuration includes \""
                + module.include
                + "\", directly or through \"pekko-raft\". That include needs "
                + module.advice());
      }
    }
  }

  /** Returns the missing module to which one of the keys belongs, if there is such a module. */
  public static Optional<OptionalModule> missingFor(List<String> keys) {
    return Stream.of(values())
        .filter(module -> keys.stream().anyMatch(module::owns) && !module.isPresent())
        .findFirst();
  }

  /** Returns true if a key, which is relative to {@code pekko-raft}, belongs to this module. */
  public boolean owns(String key) {
    return key.matches("(" + sections + ")\\..+");
  }

  /** Returns true if the module is on the class path. */
  public boolean isPresent() {
    return OptionalModule.class.getResource("/" + resource()) != null;
  }

  /** Returns the name of the resource that has the settings of the module's include. */
  public String resource() {
    return include + "-module.conf";
  }

  /** Returns the end of an error message, to follow the word "need" or "needs". */
  public String advice() {
    return "io.pekkoraft:pekko-raft-"
        + word()
        + "_2.13. Add it to the dependencies of the application.";
  }

  private String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
