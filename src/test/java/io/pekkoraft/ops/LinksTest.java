package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks the links in the Markdown files of the repository's root and of docs. */
class LinksTest {
  private static final Pattern CODE = Pattern.compile("```.*?```|`[^`\n]*`", Pattern.DOTALL);
  private static final Pattern LINK =
      Pattern.compile("\\]\\((?!https?:)([^)#\\s]*)(?:#([^)\\s]+))?\\)");
  private static final Pattern HEADING = Pattern.compile("^#+ (.+)$", Pattern.MULTILINE);

  @Test
  @DisplayName("every relative link leads to an existing file and heading")
  void links() throws IOException {
    var broken = new ArrayList<String>();
    for (var document : documents()) {
      var links = LINK.matcher(CODE.matcher(Files.readString(document)).replaceAll(""));
      while (links.find()) {
        var target =
            links.group(1).isEmpty()
                ? document
                : document.resolveSibling(links.group(1)).normalize();
        if (!Files.exists(target)) {
          broken.add(document + ": " + links.group(1));
        } else if (links.group(2) != null && !anchors(target).contains(links.group(2))) {
          broken.add(document + ": " + links.group(1) + "#" + links.group(2));
        }
      }
    }
    assertThat(broken).as("links to missing files or headings").isEmpty();
  }

  private static List<Path> documents() throws IOException {
    try (var top = Files.list(Path.of(""));
        var docs = Files.walk(Path.of("docs"))) {
      return Stream.concat(top, docs).filter(file -> file.toString().endsWith(".md")).toList();
    }
  }

  /**
   * The anchors that GitHub creates for the headings, without the numeric suffixes of repeated
   * headings.
   */
  private static List<String> anchors(Path document) throws IOException {
    return HEADING
        .matcher(Files.readString(document))
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'))
        .toList();
  }
}
