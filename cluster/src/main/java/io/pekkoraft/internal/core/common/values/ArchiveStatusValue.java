package io.pekkoraft.internal.core.common.values;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.RestoreDrill;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

public record ArchiveStatusValue(
    String location,
    Optional<Instant> newest,
    Duration age,
    Optional<String> problem,
    boolean refused,
    Optional<RestoreDrill> lastDrill,
    List<String> warnings)
    implements ArchiveStatus {
  public ArchiveStatusValue {
    warnings = List.copyOf(warnings);
  }
}
