package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.internal.core.common.util.FormatVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Builds a stand-in for the next release of the library, for tests of rolling upgrades. The
 * stand-in is compiled from edited copies of a few source files. It supports one more format
 * version than the current code, and the current code cannot read events that are stored in that
 * format.
 */
public final class NextRelease {
  public static final int VERSION = FormatVersions.SUPPORTED.newest() + 1;

  /** Each event of the new format contains this text. */
  private static final String HEADER = "an event of the next release";

  private static final String EVENTS = "EventRules";

  private static final List<Mutant.Edit> EDITS =
      List.of(
          edit("FormatVersions", ", %d);".formatted(VERSION - 1), ", %d);".formatted(VERSION)),
          edit(
              EVENTS,
              "stored.encode()",
              """
              change.format() < %d ? stored.encode() : new RecordOutput().number(0).text("%s")
                  .number(stored.offset()).event(stored.event()).toArray()
              """
                  .formatted(VERSION, HEADER)),
          edit(
              EVENTS,
              "return new Stored(in.number(),",
              "if (value[0] == 0) { in.number(); in.text(); } return new Stored(in.number(),"));

  private NextRelease() {}

  /** Compiles the changed classes, and returns the entry that must precede the class path. */
  public static String compileTo(Path directory) throws IOException {
    var build = new Mutant("the next release", "", null, 0, EDITS);
    for (var compiled : MutantLoader.compile(build.name(), build.patched()).entrySet()) {
      var file = directory.resolve(compiled.getKey().replace('.', '/') + ".class");
      Files.createDirectories(file.getParent());
      Files.write(file, compiled.getValue());
    }
    return directory.toString();
  }

  /** Whether the WAL in a data directory has an event of the new format. */
  public static boolean hasNewEvent(Path dataDir) throws IOException {
    try (var segments = Files.newDirectoryStream(dataDir, "*.segment")) {
      for (var segment : segments) {
        if (Files.readString(segment, ISO_8859_1).contains(HEADER)) {
          return true;
        }
      }
      return false;
    }
  }
}
