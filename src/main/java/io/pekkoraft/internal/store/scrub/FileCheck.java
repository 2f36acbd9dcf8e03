package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Verifies the checksums of some files. Damage is no result, so the check is repeated until the
 * files are replaced.
 *
 * @param onEnd gets the damage, or an empty value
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
