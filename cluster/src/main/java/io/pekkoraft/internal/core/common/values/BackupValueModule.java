package io.pekkoraft.internal.core.common.values;

import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.admin.backup.RestoreResult;
import org.jspecify.annotations.NullMarked;

/** The counterpart of {@link ValueModule} for the interfaces in {@code admin.backup}. */
@NullMarked
public final class BackupValueModule extends SimpleModule {
  public BackupValueModule() {
    addAbstractTypeMapping(ArchiveStatus.class, ArchiveStatusValue.class);
    addAbstractTypeMapping(BackupInfo.class, BackupInfoValue.class);
    addAbstractTypeMapping(BackupProgress.class, BackupProgressValue.class);
    addAbstractTypeMapping(RestoreDrill.class, RestoreDrillValue.class);
    addAbstractTypeMapping(RestoreResult.class, RestoreResultValue.class);
  }
}
