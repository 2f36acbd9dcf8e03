package io.pekkoraft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Lists the documentation pages that are written for users and operators. */
public final class UserPages {
  private UserPages() {}

  /** Returns the paths of all these pages, relative to the root of the repository. */
  public static List<Path> all() throws IOException {
    var pages = new ArrayList<>(List.of(Path.of("docs/demos.md"), Path.of("docs/guarantees.md")));
    for (var section : List.of("raft", "journal", "operations", "reference")) {
      try (var files = Files.list(Path.of("docs", section))) {
        pages.addAll(files.filter(it -> it.toString().endsWith(".md")).sorted().toList());
      }
    }
    return pages;
  }

  /** Returns the content of each fenced code block of a page that has this language. */
  public static List<String> codeBlocks(Path page, String language) throws IOException {
    return Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL)
        .matcher(Files.readString(page))
        .results()
        .map(block -> block.group(1))
        .toList();
  }
}
