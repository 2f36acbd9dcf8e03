package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Verifies the checksums of a set of files. If a file is corrupt and the scan does not repair it,
 * the check does not count as completed, so the scrub (the background verification of a node's
 * stored data) repeats it later.
 *
 * @param onEnd called when the scan has finished, with a description of the corruption, or with an
 *     empty value if no corruption remains
 */
record FileCheck(FileScan scan, Consumer<Optional<String>> onEnd) implements ScrubCheck {
  @Override
  public Next step(IntConsumer onRead) throws IOException {
    if (!scan.hasEnded()) {
      onRead.accept(scan.readNext());
      return Next.NOW;
    }
    onEnd.accept(scan.damage());
    return Next.END;
  }

  @Override
  public boolean hasResult() {
    return scan.damage().isEmpty();
  }
}
