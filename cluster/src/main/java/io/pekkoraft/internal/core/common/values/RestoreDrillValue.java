package io.pekkoraft.internal.core.common.values;

import io.pekkoraft.admin.backup.RestoreDrill;
import java.time.Instant;
import java.util.Optional;

public record RestoreDrillValue(Instant time, Optional<String> failure) implements RestoreDrill {}
