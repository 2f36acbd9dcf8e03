package io.pekkoraft.internal.recovery.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.List;

/** Adds one file with the given text to a backup. */
public record SampleBackupPart(String text) implements BackupContributor.Part {
  @Override
  public List<BackupManifest.EventGroup> groups() {
    return List.of();
  }

  @Override
  public void addTo(PendingFiles files) {
    files.addLocal(
        "sample", offset -> offset == 0 ? Bytes.wrap(text.getBytes(UTF_8)) : Bytes.EMPTY);
  }

  @Override
  public void close() {}
}
