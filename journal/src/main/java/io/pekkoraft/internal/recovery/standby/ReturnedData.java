package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.recovery.archive.ErasureRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Describes the erased data that a restore or a forced promotion brings back. The description is
 * stored in the new data directory, and the node shows it in the status until an erasure without an
 * entity has completed there. It names no entity.
 */
@NullMarked
public final class ReturnedData {
  private ReturnedData() {}

  public static ChecksummedFile fileIn(Path dataDirectory) {
    return new ChecksummedFile(dataDirectory.resolve("erased-data-returned"));
  }

  public static Optional<String> read(String dataDirectory) throws IOException {
    return fileIn(Path.of(dataDirectory)).read();
  }

  public static void delete(String dataDirectory) throws IOException {
    Files.deleteIfExists(fileIn(Path.of(dataDirectory)).path());
  }

  /**
   * Returns a sentence for each kind of data that repeating the erasures cannot remove. A restore
   * runs no handlers, so it can't tell which rows of a view belong to an entity.
   */
  static List<String> unrepeatable(List<ErasureRecord> erasures) {
    var parts = new ArrayList<String>();
    var views = erasures.stream().flatMap(it -> it.views().stream()).distinct().sorted().toList();
    if (!views.isEmpty()) {
      parts.add(
          "Rows of erased entities may return in these views, which you would have to rebuild: "
              + String.join(", ", views)
              + ".");
    }
    if (erasures.stream().anyMatch(it -> it.entity().isEmpty())) {
      parts.add(
          "An erasure named no entity, or its record is damaged, so you would have to repeat the"
              + " deletions that preceded it.");
    }
    return parts;
  }

  /** Returns the description, or empty if {@code repeated} covers all of {@code erasures}. */
  static Optional<String> describe(List<ErasureRecord> erasures, RepeatedErasures repeated) {
    var parts = new ArrayList<>(unrepeatable(erasures));
    var known = new HashSet<>(repeated.entities());
    var late =
        erasures.stream()
            .flatMap(it -> it.entity().stream())
            .filter(it -> !known.contains(it))
            .count();
    if (late > 0) {
      parts.add(
          "Erasures that the former cluster completed during the last step of the restore are not"
              + " repeated, so repeat its newest ones ("
              + late
              + ").");
    }
    return parts.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", parts));
  }
}
