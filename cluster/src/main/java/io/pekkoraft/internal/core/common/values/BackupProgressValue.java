package io.pekkoraft.internal.core.common.values;

import io.pekkoraft.admin.backup.BackupProgress;

public record BackupProgressValue(long bytes, double fraction) implements BackupProgress {}
