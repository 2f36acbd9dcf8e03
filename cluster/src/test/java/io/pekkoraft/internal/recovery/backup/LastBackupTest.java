package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.clock.TestClocks;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastBackupTest {
  @Test
  @DisplayName("a backup that a wrong clock has dated in the future does not hide the later ones")
  void future(@TempDir Path directory) {
    var year = Duration.ofDays(365);
    var world = new TestClocks(year);
    var machine = world.machines.get(0);
    var wrong = backupAt(world.now().plus(year));
    new LastBackup(directory, machine.clock).offer(wrong);
    machine.skew = Duration.ZERO;
    machine.restart();
    var last = new LastBackup(directory, machine.clock);
    assertThat(last.get()).isEmpty();

    last.offer(backupAt(world.now()));
    last.offer(wrong);

    assertThat(last.get()).contains(backupAt(world.now()));
  }

  private static BackupInfo backupAt(Instant time) {
    return new BackupInfoValue("id", time, 1, "here", 1, List.of(), List.of());
  }
}
