package io.pekkoraft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Lists the documentation pages that are written for users and operators. */
public final class UserPages {
  private UserPages() {}

  /** Returns the paths of all these pages, relative to the root of the repository. */
  public static List<Path> all() throws IOException {
    var pages = new ArrayList<>(List.of(Path.of("docs/demos.md")));
    for (var section : List.of("raft", "journal", "operations", "reference")) {
      try (var files = Files.list(Path.of("docs", section))) {
        pages.addAll(files.filter(it -> it.toString().endsWith(".md")).sorted().toList());
      }
    }
    return pages;
  }
}
