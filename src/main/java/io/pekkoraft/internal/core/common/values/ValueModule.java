package io.pekkoraft.internal.core.common.values;

import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.admin.backup.RestoreResult;

/**
 * A Jackson module that deserializes each public status or result interface as the record that
 * implements it.
 */
public final class ValueModule extends SimpleModule {
  public ValueModule() {
    addAbstractTypeMapping(RaftStatus.class, RaftStatusValue.class);
    addAbstractTypeMapping(RaftStatus.FollowerStatus.class, RaftStatusValue.FollowerValue.class);
    addAbstractTypeMapping(ArchiveStatus.class, ArchiveStatusValue.class);
    addAbstractTypeMapping(BackupInfo.class, BackupInfoValue.class);
    addAbstractTypeMapping(BackupProgress.class, BackupProgressValue.class);
    addAbstractTypeMapping(RestoreDrill.class, RestoreDrillValue.class);
    addAbstractTypeMapping(RestoreResult.class, RestoreResultValue.class);
  }
}
